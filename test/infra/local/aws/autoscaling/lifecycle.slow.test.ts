/** Lifecycle hooks and suspended processes, with the SDK client and real processes as instances. */
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import type { GroupMember } from '../../../../../infra/local/aws/autoscaling/group.ts';
import type { LifecycleAction } from '../../../../../infra/local/aws/autoscaling/hooks.ts';
import { openFolder } from '../../../../../infra/local/aws/regions/folder.ts';
import { documents } from '../../../../../infra/local/aws/wire/documents.ts';
import { errorOf, eventually } from '../testAws.ts';
import { groupName as AutoScalingGroupName, openSmallAws, type SmallAws } from './smallAws.ts';

let small: SmallAws;
beforeEach(async () => {
  small = await openSmallAws(3);
  await members(0, 3);
});
afterEach(() => small.close());

const group = async () =>
  (await small.autoscaling.describeAutoScalingGroups({ AutoScalingGroupNames: [AutoScalingGroupName] }))
    .AutoScalingGroups?.[0];

/**
 * Waits until the group has exactly these numbers of instances that wait for their termination, and that are in
 * service.
 * @returns their ids, oldest first
 */
async function members(waiting: number, inService: number): Promise<readonly [string, string, string]> {
  const wanted = [...Array(waiting).fill('Terminating:Wait'), ...Array(inService).fill('InService')].join();
  const found = await eventually(async () => {
    const { Instances = [] } = (await group()) ?? {};
    return Instances.map(({ LifecycleState }) => LifecycleState).join() === wanted ? Instances : null;
  });
  return found.map(({ InstanceId }) => InstanceId) as [string, string, string];
}

const putHook = (LifecycleHookName: string) =>
  small.localAws.services.autoscaling.putHook(AutoScalingGroupName, {
    LifecycleHookName,
    LifecycleTransition: 'autoscaling:EC2_INSTANCE_TERMINATING',
    DefaultResult: 'CONTINUE',
  });
const complete = (InstanceId: string, LifecycleActionResult = 'CONTINUE', LifecycleHookName = 'leave') =>
  small.autoscaling.completeLifecycleAction({
    AutoScalingGroupName,
    LifecycleHookName,
    InstanceId,
    LifecycleActionResult,
  });
const resize = (DesiredCapacity: number) =>
  small.autoscaling.setDesiredCapacity({ AutoScalingGroupName, DesiredCapacity });
const terminate = (InstanceId: string, ShouldDecrementDesiredCapacity: boolean) =>
  small.autoscaling.terminateInstanceInAutoScalingGroup({ InstanceId, ShouldDecrementDesiredCapacity });
const setUnhealthy = (InstanceId: string) =>
  small.autoscaling.setInstanceHealth({ InstanceId, HealthStatus: 'Unhealthy' });
const instance = (id: string) => small.localAws.services.ec2.instances().find(({ instanceId }) => instanceId === id);

/** Changes stored documents while the local AWS is closed. */
function changeStored<Document extends object>(
  name: string,
  change: (all: readonly Document[]) => [string, Document][],
) {
  return small.restart(() => {
    const opened = openFolder(small.folder);
    const table = documents<Document>(opened.database, name);
    for (const [id, changed] of change(table.all())) table.put(id, changed);
    opened.close();
  });
}

describe('a termination hook', () => {
  beforeEach(() => void putHook('leave'));

  test.each<[string, (instanceId: string) => Promise<unknown>, number]>([
    ['a termination', (id) => terminate(id, false), 3],
    ['a termination with decrement', (id) => terminate(id, true), 2],
    ['a scale-in', () => resize(2), 2],
    ['an unhealthy instance', setUnhealthy, 3],
  ])('holds %s until the action is completed', async (_what, cause, others) => {
    const [oldest] = await members(0, 3);
    expect(instance(oldest)?.targetLifecycleState).toBe('InService');
    await cause(oldest);
    expect((await members(1, others))[0]).toBe(oldest);
    expect(instance(oldest)).toMatchObject({ state: 'running', targetLifecycleState: 'Terminated' });
    await complete(oldest);
    await members(0, others);
    expect(instance(oldest)?.state).toBe('terminated');
    expect(await errorOf(complete(oldest))).toBe('ValidationError');
  });

  test('that is abandoned retains the instance by the lifecycle policy, until a second hook is completed', async () => {
    const InstanceLifecyclePolicy = { RetentionTriggers: { TerminateHookAbandon: 'retain' as const } };
    await small.autoscaling.updateAutoScalingGroup({ AutoScalingGroupName, InstanceLifecyclePolicy });
    const [oldest] = await members(0, 3);
    const readState = async () =>
      (await group())?.Instances?.find(({ InstanceId }) => InstanceId === oldest)?.LifecycleState;
    await terminate(oldest, false);
    expect(await readState()).toBe('Terminating');
    await members(1, 3);
    await complete(oldest, 'ABANDON');
    expect(await readState()).toBe('Terminating:Proceed');
    await small.restart();
    await eventually(async () => (await readState()) === 'Terminating:Retained');
    await small.restart();
    expect(instance(oldest)?.state).toBe('running');
    expect([await errorOf(complete(oldest)), await errorOf(terminate(oldest, true))]).toEqual(
      Array(2).fill('ValidationError'),
    );
    await terminate(oldest, false);
    await members(1, 3);
    await complete(oldest);
    await members(0, 3);
  });

  test('holds all instances of a group that is deleted', async () => {
    const deleted = small.localAws.services.autoscaling.deleteGroup(AutoScalingGroupName);
    const ids = await members(3, 0);
    expect((await group())?.Status).toBe('Delete in progress');
    for (const id of ids) await complete(id);
    await deleted;
    expect(await group()).toBeUndefined();
  });

  test('also holds an instance that is terminated through EC2, which the group replaces at once', async () => {
    const [oldest] = await members(0, 3);
    await small.ec2.terminateInstances({ InstanceIds: [oldest] });
    expect((await members(1, 3))[0]).toBe(oldest);
    await eventually(() => instance(oldest)?.state === 'terminated');
    await small.restart();
    expect((await members(1, 3))[0]).toBe(oldest);
    await complete(oldest);
    await members(0, 3);
  });

  test('still holds an instance that is terminated through EC2 while it waits', async () => {
    await resize(2);
    const [oldest] = await members(1, 2);
    await small.localAws.services.ec2.terminate(oldest, 'a test');
    expect((await members(1, 2))[0]).toBe(oldest);
    await complete(oldest);
    await members(0, 2);
  });

  test('with another hook: CONTINUE waits for the other, ABANDON does not', async () => {
    putHook('second');
    await resize(1);
    const [first, second] = await members(2, 1);
    await complete(first);
    await complete(second, 'ABANDON');
    await members(1, 1);
    await complete(first, 'CONTINUE', 'second');
    await members(0, 1);
  });

  test('still holds after a restart, during which its timeout continues, and heartbeats restart it', async () => {
    await resize(1);
    const [first, second] = await members(2, 1);
    await changeStored<LifecycleAction>('autoscaling_actions', (actions) =>
      actions.map((action) => {
        const heartbeatDeadlineMs = Date.now() + (action.instanceId === first ? -1 : 600_000);
        return [action.token, { ...action, heartbeatDeadlineMs }];
      }),
    );
    expect((await members(1, 1))[0]).toBe(second);
    const action = { AutoScalingGroupName, LifecycleHookName: 'leave', InstanceId: second };
    await small.autoscaling.recordLifecycleActionHeartbeat(action);
    const [stored] = documents<LifecycleAction>(small.localAws.context.database, 'autoscaling_actions').all();
    expect(stored?.heartbeatDeadlineMs).toBeGreaterThan(Date.now() + 3_000_000);
    await complete(second);
    await members(0, 1);
  });
});

test('after a crash an instance continues into service, or out of it', async () => {
  const halfway = ['Pending', 'InService', 'Terminating:Proceed'] as const;
  await small.autoscaling.suspendProcesses({ AutoScalingGroupName, ScalingProcesses: ['Launch'] });
  const ids = await members(0, 3);
  await changeStored<GroupMember>('autoscaling_instances', (stored) =>
    stored.map((member, index) => [member.instanceId, { ...member, lifecycleState: halfway[index] ?? 'InService' }]),
  );
  await members(0, 2);
  await eventually(() => instance(ids[2])?.state === 'terminated');
});

test('unhealthy and lost instances stay until ReplaceUnhealthy and HealthCheck are resumed', async () => {
  const suspend = (process: string) =>
    small.autoscaling.suspendProcesses({ AutoScalingGroupName, ScalingProcesses: [process] });
  const resume = (process: string) =>
    small.autoscaling.resumeProcesses({ AutoScalingGroupName, ScalingProcesses: [process] });
  await suspend('ReplaceUnhealthy');
  const [oldest, second] = await members(0, 3);
  await setUnhealthy(oldest);
  await suspend('HealthCheck');
  await small.localAws.services.ec2.terminate(second, 'a test');
  await members(0, 3);
  const health = async () => (await group())?.Instances?.map(({ HealthStatus }) => HealthStatus).join();
  expect(await health()).toBe('Unhealthy,Healthy,Healthy');
  await resume('HealthCheck');
  await eventually(async () => (await health()) === 'Unhealthy,Unhealthy,Healthy');
  await resume('ReplaceUnhealthy');
  await eventually(async () => !(await members(0, 3)).some((id) => id === oldest || id === second));
});
