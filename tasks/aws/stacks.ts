/** CloudFormation stacks in this function's region. */
import {
  CloudFormationClient,
  DescribeStacksCommand,
  paginateListStackResources,
  UpdateTerminationProtectionCommand,
} from '@aws-sdk/client-cloudformation';
import { inOwnRegion } from './clients.ts';
import { listed } from './pages.ts';

const client = inOwnRegion(() => new CloudFormationClient({}));

/**
 * Returns the status of a stack, such as `CREATE_IN_PROGRESS`.
 * @param StackName or id
 */
export async function stackStatus(StackName: string): Promise<string> {
  const { Stacks } = await client().send(new DescribeStacksCommand({ StackName }));
  return Stacks?.[0]?.StackStatus ?? '';
}

/** Returns whether CloudFormation rolls back the current operation of a stack if it fails. */
export async function rollsBack(StackName: string): Promise<boolean> {
  const { Stacks } = await client().send(new DescribeStacksCommand({ StackName }));
  return Stacks?.[0]?.DisableRollback !== true;
}

/** Returns an output of the stack's last completed deployment; undefined if CloudFormation reports none. */
export async function readOutput(StackName: string, key: string): Promise<string | undefined> {
  const { Stacks } = await client().send(new DescribeStacksCommand({ StackName }));
  return Stacks?.[0]?.Outputs?.find(({ OutputKey }) => OutputKey === key)?.OutputValue;
}

export function listLogicalIds(StackName: string): Promise<readonly string[]> {
  const pages = paginateListStackResources({ client: client() }, { StackName });
  return listed(pages, (page) => page.StackResourceSummaries?.flatMap((one) => one.LogicalResourceId ?? []));
}

/** Returns whether an update is being rolled back, or still can be. */
export function isUpdateUnfinished(status: string): boolean {
  return /^UPDATE_(ROLLBACK_)?(IN_PROGRESS|FAILED)$/.test(status);
}

/** Returns whether CloudFormation deletes the whole stack: by a deletion, or after a failed creation. */
export function isBeingDeleted(status: string): boolean {
  return status === 'DELETE_IN_PROGRESS' || status === 'ROLLBACK_IN_PROGRESS';
}

/**
 * Disables the termination protection of a stack whose creation is rolled back, because the CDK deletes this stack
 * before it creates it again. Works in every status except during and after deletion (CloudFormation guide: Protect
 * stacks from being deleted).
 */
export async function unprotectFailedCreation(StackName: string): Promise<void> {
  if ((await stackStatus(StackName)) !== 'ROLLBACK_IN_PROGRESS') return;
  await client().send(new UpdateTerminationProtectionCommand({ StackName, EnableTerminationProtection: false }));
}
