/**
 * Deletes the stacks of a selftest, and the resources that CloudFormation retains. A stack's tag proves that it
 * belongs to a selftest, and the stack lists its resources: nothing is found by its name alone. CloudFormation lists
 * them for 90 days after the deletion (API reference: ListStackResources), so a clean-up can be repeated from anywhere.
 */

import { AutoScalingClient, paginateDescribeAutoScalingGroups } from '@aws-sdk/client-auto-scaling';
import {
  CloudFormationClient,
  DeleteStackCommand,
  DescribeStacksCommand,
  paginateListStackResources,
  paginateListStacks,
  type Stack,
  type StackResourceSummary,
} from '@aws-sdk/client-cloudformation';
import { DeleteTableCommand, DynamoDBClient, UpdateTableCommand } from '@aws-sdk/client-dynamodb';
import { EC2Client, paginateDescribeInstances, TerminateInstancesCommand } from '@aws-sdk/client-ec2';
import { KMSClient, ScheduleKeyDeletionCommand } from '@aws-sdk/client-kms';
import { classifyFailedCall } from '#model/reports/failedCalls.ts';
import { perRegion } from '../../../tasks/aws/clients.ts';
import { deleteBucket, emptyBucket } from '../../../tasks/aws/objects.ts';
import { listed } from '../../../tasks/aws/pages.ts';
import { stackNames } from '../../cdk/names.ts';
import { refusal } from '../shared/options.ts';
import { patient } from './account.ts';
import { removeForeignAdditions } from './foreignAdditions.ts';
import { secondRegionTag, selftestTag } from './names.ts';
import { type Progress, pauses, until } from './progress.ts';

export interface Cleaning extends Progress {
  /** The home region. */
  readonly region: string;
  /** Whether instances are terminated without waiting for their members, which may be unable to leave. */
  readonly isUrgent: boolean;
}

interface OwnStack {
  readonly name: string;
  readonly id: string;
  readonly region: string;
  /** Only of the home region's stack. */
  readonly secondRegion: string | undefined;
  /** Before the deletion. They can be named even if the credentials expire during it. */
  readonly resources: readonly StackResourceSummary[];
}

const clientIn = perRegion((region) => new CloudFormationClient({ ...patient, region }));

/**
 * @returns what was deleted, and what AWS deletes later; null if the selftest has no stack in this account and region
 * @throws Fault `InvalidInput`, before anything is deleted, if a stack of these names does not belong to a selftest
 * @throws Error with the resources that stay, and the commands that delete them
 */
export async function cleanUp(cluster: string, cleaning: Cleaning): Promise<string | null> {
  const stacks = await onceLoggedIn(cleaning, () => allStacks(cluster, cleaning.region));
  if (stacks.length === 0) return null;
  const outcome: Outcome = { done: [], left: [], neededBy: null };
  for (const stack of stacks) await cleanUpStack(stack, cleaning, outcome);
  if (outcome.left.length > 0) throw new Error([...outcome.done, ...outcome.left].join('\n'));
  return outcome.done.join('; ');
}

interface Outcome {
  readonly done: string[];
  /** What stays, with its commands. */
  readonly left: string[];
  /** A stack that stays, and whose deletion still needs the stacks and the retained resources after it. */
  neededBy: string | null;
}

/** Continues after each failure, because what stays costs money. */
async function cleanUpStack(stack: OwnStack, cleaning: Cleaning, outcome: Outcome): Promise<void> {
  async function attempt(what: string, commands: readonly string[], work: () => Promise<string>): Promise<boolean> {
    try {
      if (outcome.neededBy !== null) throw new Error(`the stack ${outcome.neededBy} must be deleted first`);
      outcome.done.push(await onceLoggedIn(cleaning, work));
      return true;
    } catch (error) {
      const lines = commands.map((command) => `    ${command} --region ${stack.region}`);
      outcome.left.push(`${what} stays: ${(error as Error).message}`, ...lines);
      return false;
    }
  }

  const command = `aws cloudformation delete-stack --stack-name ${stack.name}`;
  const isDeleted = await attempt(`the stack ${stack.name}`, [command], () =>
    deleteStack(stack, cleaning).then(() => `deleted the stack ${stack.name}`),
  );
  const current = await resourcesOf(stack).catch(() => null);
  const remaining = (current ?? stack.resources).filter(
    (one) => one.PhysicalResourceId && one.ResourceStatus !== 'DELETE_COMPLETE',
  );
  if (!isDeleted && remaining.some(usesRecord)) outcome.neededBy ??= stack.name;
  for (const { ResourceType: type = '', PhysicalResourceId: name = '' } of remaining) {
    const remove = retained[type];
    if (remove !== undefined) await attempt(`${name} (${type})`, commandsFor(type, name), () => remove(name, cleaning));
    else if (isDeleted && current !== null)
      outcome.left.push(`${name} (${type}) stays: the selftest cannot delete this type`);
  }
}

/** Members and custom resources use the table while they are deleted. The preflight, which is the last, does not. */
function usesRecord({ ResourceType: type = '' }: StackResourceSummary): boolean {
  return type === 'AWS::AutoScaling::AutoScalingGroup' || (type.startsWith('Custom::') && type !== 'Custom::Preflight');
}

/** Returns the commands that delete a retained resource, as in docs/deleting.md. */
function commandsFor(type: string, name: string): readonly string[] {
  if (type === 'AWS::KMS::Key') return [`aws kms schedule-key-deletion --key-id ${name} --pending-window-in-days 7`];
  if (type === 'AWS::S3::Bucket') return [`after "Empty" in the S3 console: aws s3 rb s3://${name}`];
  return ['update-table --no-deletion-protection-enabled', 'delete-table'].map(
    (verb) => `aws dynamodb ${verb} --table-name ${name}`,
  );
}

/** The clean-ups that have waited in vain. They do not wait again for each resource. */
const loggedOut = new WeakSet<Progress>();

/** Repeats work while the session of a profile has expired. The SDK finds a new login at its next call. */
async function onceLoggedIn<Result>(progress: Progress, work: () => Promise<Result>): Promise<Result> {
  for (let pause: ReturnType<typeof pauses> | undefined; ;) {
    try {
      return await work();
    } catch (error) {
      const { name, message } = error as Error;
      if (classifyFailedCall(error) !== 'noCredentials' || loggedOut.has(progress)) throw error;
      // The SDK does not read fixed credentials again.
      if (!name.endsWith('ProviderError')) throw new Error(`${message}. Renew your credentials first`);
      progress.say(`Waiting up to 10 minutes for you to log in again, in another terminal: ${message}`);
      pause ??= pauses(progress, 10);
      await pause(message).catch(() => loggedOut.add(progress));
    }
  }
}

/** Returns the stacks in the order of their deletion. That of the home region is created first, and deleted last. */
async function allStacks(cluster: string, home: string): Promise<readonly OwnStack[]> {
  const atHome = await ownStacks(cluster, stackNames.home(cluster), home);
  const second = atHome.find(({ secondRegion }) => secondRegion !== undefined)?.secondRegion;
  if (second === undefined) return atHome;
  return [
    ...(await ownStacks(cluster, stackNames.firstPeering(cluster), home)),
    ...(await ownStacks(cluster, stackNames.far(cluster, second), second)),
    ...atHome,
  ];
}

async function ownStacks(cluster: string, name: string, region: string): Promise<readonly OwnStack[]> {
  const all = await listed(paginateListStacks({ client: clientIn(region) }, {}), (page) => page.StackSummaries);
  const found: OwnStack[] = [];
  for (const { StackId: id = '' } of all.filter(({ StackName }) => StackName === name)) {
    const { Tags = [], StackStatus = '' } = await describe({ id, region });
    const tag = (key: string) => Tags.find(({ Key }) => Key === key)?.Value;
    const resources = await resourcesOf({ id, region });
    found.push({ name, id, region, secondRegion: tag(secondRegionTag), resources });
    if (tag(selftestTag) === cluster) continue;
    // A stack gets its tags when its first change set is executed. Until then, it has no resources.
    const mayBeEmpty = ['REVIEW_IN_PROGRESS', 'DELETE_COMPLETE'].includes(StackStatus);
    if (mayBeEmpty && resources.length === 0) continue;
    throw refusal(`the stack ${name} lacks the tag ${selftestTag}, so no selftest created it. Nothing was deleted`);
  }
  return found;
}

type StackPlace = Pick<OwnStack, 'id' | 'region'>;

async function describe({ id, region }: StackPlace): Promise<Partial<Stack>> {
  return (await clientIn(region).send(new DescribeStacksCommand({ StackName: id }))).Stacks?.[0] ?? {};
}

function resourcesOf({ id, region }: StackPlace): Promise<readonly StackResourceSummary[]> {
  const pages = paginateListStackResources({ client: clientIn(region) }, { StackName: id });
  return listed(pages, (page) => page.StackResourceSummaries);
}

/** Members leave within a few minutes, unless the cluster is broken. The deletion then fails for their disks. */
const leavingMs = 15 * 60_000;

/** Lets a running creation end first. A cancelled one can leave a resource whose id the stack never got. */
async function deleteStack(stack: OwnStack, cleaning: Cleaning): Promise<void> {
  const { name, id, region } = stack;
  const patientUntilMs = performance.now() + (cleaning.isUrgent ? 0 : leavingMs);
  let deletions = 0;
  await until(cleaning, 120, async () => {
    const { StackStatus: status = '', StackStatusReason = status } = await describe(stack);
    if (status === 'DELETE_COMPLETE') return null;
    if (/^(DELETE|ROLLBACK)_IN_PROGRESS$/.test(status))
      await releaseInstances(stack, cleaning, performance.now() < patientUntilMs);
    if (status.endsWith('_IN_PROGRESS') && status !== 'REVIEW_IN_PROGRESS') return `the stack ${name} is ${status}`;
    // A deletion can fail while AWS still releases a network interface or an address.
    if (status === 'DELETE_FAILED' && deletions >= 2) {
      const failed = (await resourcesOf(stack)).filter(({ ResourceStatus }) => ResourceStatus === 'DELETE_FAILED');
      const reasons = failed.map(
        (one) => `${one.PhysicalResourceId} (${one.ResourceType}): ${one.ResourceStatusReason}`,
      );
      throw new Error(
        [StackStatusReason, ...reasons, 'See docs/deleting.md#if-the-deletion-fails. Then run:'].join('\n  '),
      );
    }
    if (status === 'DELETE_FAILED') await removeForeignAdditions(await resourcesOf(stack), region, cleaning);
    deletions++;
    await clientIn(region).send(new DeleteStackCommand({ StackName: id }));
    return `the stack ${name} is DELETE_IN_PROGRESS`;
  });
}

/**
 * Terminates the stack's terminating instances through EC2, as in docs/deleting.md.
 * @param isPatient whether running members still get their time to leave. Stopped ones never do
 */
async function releaseInstances(stack: OwnStack, { say }: Progress, isPatient: boolean): Promise<void> {
  const isGroup = ({ ResourceType }: StackResourceSummary) => ResourceType === 'AWS::AutoScaling::AutoScalingGroup';
  const AutoScalingGroupName = (await resourcesOf(stack)).find(isGroup)?.PhysicalResourceId;
  if (!AutoScalingGroupName) return;
  const client = new AutoScalingClient({ ...patient, region: stack.region });
  const pages = paginateDescribeAutoScalingGroups({ client }, { AutoScalingGroupNames: [AutoScalingGroupName] });
  const [{ Instances = [] } = {}] = await listed(pages, (page) => page.AutoScalingGroups);
  const Values = Instances.flatMap((one) => (one.LifecycleState?.startsWith('Terminating') && one.InstanceId) || []);
  if (Values.length === 0) return;
  const ec2 = new EC2Client({ ...patient, region: stack.region });
  const states = ['stopping', 'stopped', ...(isPatient ? [] : ['pending', 'running'])];
  const Filters = [
    { Name: 'instance-id', Values },
    { Name: 'instance-state-name', Values: states },
  ];
  const found = await listed(paginateDescribeInstances({ client: ec2 }, { Filters }), (page) => page.Reservations);
  const InstanceIds = found.flatMap((one) => one.Instances ?? []).flatMap(({ InstanceId }) => InstanceId ?? []);
  if (InstanceIds.length === 0) return;
  say(`Terminating ${InstanceIds.join(', ')} without waiting for their members`);
  await ec2.send(new TerminateInstancesCommand({ InstanceIds }));
}

/** Returns a handler that ignores these errors. */
const unless =
  (...names: readonly string[]) =>
  (error: Error) => {
    if (!names.includes(error.name)) throw error;
  };

/** Deletes a resource by its type, also if it is gone already. Logs, secrets and parameters end with the stack. */
const retained: Readonly<Record<string, (name: string, progress: Progress) => Promise<string>>> = {
  async 'AWS::DynamoDB::Table'(TableName, progress) {
    const dynamodb = new DynamoDBClient(patient);
    await until(progress, 10, async () => {
      try {
        await dynamodb.send(new DeleteTableCommand({ TableName }));
      } catch (error) {
        const { name, message } = error as Error;
        if (name === 'ResourceNotFoundException') return null;
        const unprotect = new UpdateTableCommand({ TableName, DeletionProtectionEnabled: false });
        if (name === 'ValidationException' && /protect/i.test(message)) await dynamodb.send(unprotect);
        else if (name !== 'ResourceInUseException') throw error;
      }
      return `the table ${TableName} still exists`;
    });
    // DynamoDB guide: Before you begin using point-in-time recovery.
    return `deleted the table ${TableName}, whose free system backup AWS deletes after 35 days`;
  },
  /** No object is locked, because the selftest never sets `archiveLockDays`. */
  async 'AWS::S3::Bucket'(name, { say }) {
    say(`Deleting the bucket ${name}`);
    await emptyBucket(name, [''])
      .then(() => deleteBucket(name))
      .catch(unless('NoSuchBucket'));
    return `deleted the bucket ${name} with all versions`;
  },
  /** 7 days are the minimum. If the cluster was never created, the stack has scheduled the deletion with 30. */
  async 'AWS::KMS::Key'(KeyId) {
    await new KMSClient(patient)
      .send(new ScheduleKeyDeletionCommand({ KeyId, PendingWindowInDays: 7 }))
      .catch(unless('KMSInvalidStateException', 'NotFoundException'));
    return `disabled the KMS key ${KeyId}, which is free until AWS deletes it after 7 to 30 days`;
  },
};
