/** CloudFormation stacks in this function's region. */
import {
  CloudFormationClient,
  DescribeStacksCommand,
  type Stack,
  UpdateTerminationProtectionCommand,
} from '@aws-sdk/client-cloudformation';
import { inOwnRegion } from './clients.ts';

const client = inOwnRegion(() => new CloudFormationClient({}));

async function describeStack(StackName: string): Promise<Stack | undefined> {
  const { Stacks } = await client().send(new DescribeStacksCommand({ StackName }));
  return Stacks?.[0];
}

/**
 * Returns the status of a stack, such as `CREATE_IN_PROGRESS`.
 * @param StackName or id
 */
export async function stackStatus(StackName: string): Promise<string> {
  return (await describeStack(StackName))?.StackStatus ?? '';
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
