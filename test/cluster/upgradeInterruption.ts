/** Injects faults into upgrades while the task of a given state runs. */
import { expect } from 'vitest';
import type { HeldInvocations } from '../../infra/local/aws/lambda/index.ts';
import { type Ended, succeeds, type TestCluster, within } from './cluster.ts';
import { startUpgrade, stop, timeOutsOf, upgrade } from './executions.ts';
import { groupOf } from './group.ts';
import { cutPower } from './instanceFaults.ts';
import { eventOf, holdLambdaOf, killLambdaOf } from './lambdas.ts';
import { lockOf, rotationOf } from './record.ts';
import { threeHealthy } from './upgrade.ts';
import { firstCall, type UpgradeFault, type UpgradeState, type UpgradeTask } from './upgradeFaultTable.ts';

/** Faults for `interrupted`. For 'Run Command fails' there is `refused`. */
export type Interruption = Exclude<UpgradeFault, 'Run Command fails'>;
/** Injects a fault. The result tells afterwards whether the fault had an effect. */
type Injection = (cluster: TestCluster, state: UpgradeState, execution: string) => Promise<() => boolean>;
const always = () => true;

/** Attempts of the SDK in the functions of these tests, so that a throttled one fails within 2 s. */
const sdkAttempts = 3;
process.env.AWS_MAX_ATTEMPTS = String(sdkAttempts);

/** Long enough for the fault. It also delays what the Lambda of a stopped execution still does. */
const heldMs = 1_500;

/**
 * Runs an upgrade and injects the fault at each of these states, during the first AWS call of its task.
 * @param states of one path, in order
 * @throws Error if the upgrade ends before it has reached all of them
 */
export async function interrupted(
  cluster: TestCluster,
  input: unknown,
  states: readonly UpgradeState[],
  fault: Interruption,
): Promise<Ended> {
  if (fault === 'DynamoDB throttles it') return throttled(cluster, input, states);
  // Kill the agents only after they have the command.
  const operation = fault === 'the agents are killed' ? 'GetCommandInvocation' : undefined;
  const holds: (HeldInvocations | undefined)[] = [];
  for (const [index, { task }] of states.entries())
    if (index === 0 || firstCall(task) !== null) holds[index] = await holdUp(cluster, task, operation);
  const execution = await startUpgrade(cluster, input);
  let early: Ended | undefined;
  const end = cluster.ended(execution).then((ended) => {
    early = ended;
    return ended;
  });
  end.catch(() => undefined);
  const seen: (readonly [string, () => boolean])[] = [];
  for (const [index, state] of states.entries()) {
    const hold = holds[index] ?? (await holdUp(cluster, state.task));
    await within(180_000, `${state.name} is entered`, async () => hold.reached || early);
    if (!hold.reached) throw new Error(`${state.name} was not entered: ${early?.status} ${early?.cause}`);
    seen.push([state.name, await injections[fault](cluster, state, execution)]);
    hold.release();
  }
  const ended = await end;
  for (const [name, was] of seen) expect([name, was()]).toEqual([name, true]);
  return ended;
}

/** Throttles from the first call on, because some tasks make all of their calls at once. */
async function throttled(cluster: TestCluster, input: unknown, states: readonly UpgradeState[]): Promise<Ended> {
  const rules = states.map(({ name, task }) => {
    const rule = { service: 'dynamodb', event: eventOf(task), kind: 'throttle', times: sdkAttempts } as const;
    return { name, handle: cluster.localAws.services.disturbances.add(rule) };
  });
  const ended = await cluster.ended(await startUpgrade(cluster, input));
  for (const { name, handle } of rules) expect([name, handle.applied > 0]).toEqual([name, true]);
  return ended;
}

/** Delays a call of the task. @param operation of Systems Manager. Default: the first call to any service. */
async function holdUp(cluster: TestCluster, task: UpgradeTask, operation?: string): Promise<HeldInvocations> {
  const service = operation === undefined ? firstCall(task) : 'ssm';
  if (service === null) return holdLambdaOf(cluster.localAws, task);
  const delay = cluster.localAws.services.disturbances.add({
    service,
    ...(operation && { operation }),
    event: eventOf(task),
    kind: 'delay',
    delayMs: heldMs,
    times: 1,
  });
  return {
    get reached() {
      return delay.applied > 0;
    },
    release: delay.remove,
  };
}

/** Whether the instance that disappeared last was the one that the upgrade was replacing. */
let lostWhileReplaced = false;

const injections: Readonly<Record<Exclude<Interruption, 'DynamoDB throttles it'>, Injection>> = {
  async 'its Lambda dies'({ localAws }, { task }) {
    await killLambdaOf(localAws, task);
    return always;
  },
  async 'the execution is stopped'(cluster, _state, execution) {
    await stop(cluster, execution);
    return always;
  },
  async 'the agents are killed'(cluster) {
    const { machine } = cluster.localAws.services.ec2;
    const instances = await cluster.localAws.instances();
    const pids = () => instances.flatMap(({ instanceId }) => machine(instanceId)?.agentPid() ?? []);
    // They may be restarting after the fault at the state before.
    await within(30_000, 'the agents run', async () => pids().length === instances.length);
    for (const pid of pids()) process.kill(pid, 'SIGKILL');
    return always;
  },
  async 'an instance disappears'(cluster) {
    const follower = await aFollower(cluster);
    lostWhileReplaced = (await rotationOf(cluster))?.current?.old === follower;
    await cutPower(cluster.localAws, follower);
    return always;
  },
  async 'Run Command returns no status for a while'({ localAws }, { task }) {
    const handle = localAws.services.disturbances.add({
      service: 'ssm',
      operation: 'GetCommandInvocation',
      event: eventOf(task),
      kind: 'error',
      code: 'InvocationDoesNotExist',
      statusCode: 400,
      times: 15,
    });
    return () => handle.applied > 0;
  },
  async 'the agent’s answer is lost'(cluster, _state, execution) {
    const before = await timeOutsOf(cluster, execution);
    // The agent retries, so the answer is lost only when the state times out and starts again.
    const rule = { service: 'states', operation: /^SendTask/, kind: 'drop' } as const;
    const handle = cluster.localAws.services.disturbances.add(rule);
    await within(90_000, 'the state times out', async () => (await timeOutsOf(cluster, execution)) > before);
    handle.remove();
    return () => handle.applied > 0;
  },
};

/** Runs an upgrade that halts because Run Command rejects every command of this state's task. */
export async function refused(cluster: TestCluster, input: unknown, { name, task }: UpgradeState): Promise<Ended> {
  const rule = { service: 'ssm', operation: 'SendCommand', event: eventOf(task), kind: 'error' } as const;
  const handle = cluster.localAws.services.disturbances.add(rule);
  const end = await upgrade(cluster, input);
  expect([name, handle.applied > 0, end.status]).toEqual([name, true, 'FAILED']);
  handle.remove();
  return end;
}

/**
 * Runs an upgrade that a person stops, or that Run Command makes halt, at each of these states, and continues it in a
 * new execution each time. Returns the input that completes it.
 */
export async function haltedAtEach(
  cluster: TestCluster,
  input: unknown,
  states: readonly UpgradeState[],
  fault: 'the execution is stopped' | 'Run Command fails',
): Promise<unknown> {
  let next = input;
  for (const state of states) {
    if (fault === 'Run Command fails') await refused(cluster, next, state);
    else expect(await interrupted(cluster, next, [state], fault)).toMatchObject({ status: 'ABORTED' });
    next = await inputToContinue(cluster, input, state);
  }
  return next;
}

/** Returns the input that continues an interrupted upgrade: resume if it had begun, otherwise the first input. */
export async function inputToContinue(cluster: TestCluster, input: unknown, { begun }: UpgradeState): Promise<unknown> {
  const held = (await lockOf(cluster))?.holder !== undefined;
  return held && begun ? { action: 'resume' } : input;
}

/**
 * Runs an upgrade that loses a follower at this state, abandons it if it holds the lock, and waits for a replacement.
 * @returns whether it succeeded: the lost follower can be the instance that the upgrade is replacing
 */
export async function lost(cluster: TestCluster, input: unknown, state: UpgradeState): Promise<boolean> {
  const before = (await cluster.localAws.instances()).map(({ instanceId }) => instanceId);
  const end = await interrupted(cluster, input, [state], 'an instance disappears');
  if (end.status === 'SUCCEEDED' && lostWhileReplaced) return true;
  const held = (await lockOf(cluster))?.holder !== undefined;
  expect([state.name, held], `${end.status} ${end.cause}`).toEqual([state.name, state.begun]);
  if (state.begun) expect(end.status).toBe('FAILED');
  if (held) await succeeds(upgrade(cluster, { action: 'abandon' }));
  const now = (await groupOf(cluster)).instances;
  await threeHealthy(cluster, before.find((id) => !now.includes(id)) ?? '');
  return false;
}

/** Returns a follower whose instance is not terminating already. */
async function aFollower(cluster: TestCluster): Promise<string> {
  const { instances } = await groupOf(cluster);
  const followers = (await cluster.members()).filter(
    ({ instanceId, status }) => instances.includes(instanceId) && status?.member?.isLeader === false,
  );
  return followers[0]?.instanceId ?? '';
}
