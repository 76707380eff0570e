/**
 * Interrupts RollingUpgrade at the states that it enters only if it replaces instances, fails or is abandoned
 * (upgradeFaultTable.ts), with one kind of fault per upgrade.
 */

import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { type Ended, eventually, succeeds, type TestCluster, within } from './cluster.ts';
import { upgrade } from './executions.ts';
import { groupOf } from './group.ts';
import { eventOf } from './lambdas.ts';
import { auditTrail, lockOf, rotationOf } from './record.ts';
import { createdWith, expectUpgraded, otherRelease, startedSince, startsOf } from './upgrade.ts';
import { statesWith, type UpgradeState, upgradeStates } from './upgradeFaultTable.ts';
import { haltedAtEach, type Interruption, inputToContinue, interrupted, lost, refused } from './upgradeInterruption.ts';

const resume = { action: 'resume' };
const abandon = { action: 'abandon' };
const stopped = 'the execution is stopped';
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createdWith('3.5.31', 3, 60);
});
afterAll(() => cluster?.close());
afterEach(() => cluster.localAws.services.disturbances.removeAll());

const replacing = async () => ({ to: await otherRelease(cluster), strategy: 'replace' });

const states = (name: string) => upgradeStates.filter((state) => state.name === name);
const launched = () => cluster.localAws.services.ec2.instances().map(({ instanceId }) => instanceId);

const endsWell = (end: Promise<Ended>, to: string) => succeeds(end).then(() => expectEnded(to));

/** Expects three upgraded members, and the group as before. */
async function expectEnded(to: string): Promise<void> {
  await eventually('the old instances are terminated', async () => (await cluster.members()).length === 3);
  await expectUpgraded(cluster, to, 3);
  expect(await groupOf(cluster)).toMatchObject({ desired: 3, suspended: [] });
  expect((await groupOf(cluster)).instances).toHaveLength(3);
}

/** Expects that each of the instances was replaced once. */
async function replacedOnce({ instances, at }: Awaited<ReturnType<typeof now>>): Promise<void> {
  const trail = (await auditTrail(cluster)).filter((entry) => entry.at >= at);
  const replaced = trail.flatMap(({ what }) => /^terminated instance (\S+), replaced by/.exec(what)?.[1] ?? []);
  expect(replaced.sort()).toEqual(instances);
  expect((await rotationOf(cluster))?.restoredAt).toEqual(expect.any(String));
}

const now = async () => ({ instances: (await groupOf(cluster)).instances, at: new Date().toISOString() });

describe('RollingUpgrade that replaces instances', () => {
  const tolerated: readonly Interruption[] = [
    'its Lambda dies',
    'DynamoDB throttles it',
    'the agents are killed',
    'Run Command returns no status for a while',
    'the agent’s answer is lost',
  ];
  test.each(tolerated)('succeeds although at each of its states %s', async (fault) => {
    const [request, known, before] = [await replacing(), launched(), await now()];
    await endsWell(interrupted(cluster, request, statesWith(fault, 'replace'), fault), request.to);
    await replacedOnce(before);
    expect(launched().filter((id) => !known.includes(id))).toHaveLength(3);
  });

  /** States after the last replacement. */
  const last = ['Restore the scaling group', 'Stop instances from joining'];
  const stops = statesWith(stopped, 'replace');
  test.each([
    ['each of its other states', stops.filter(({ name }) => !last.includes(name))] as const,
    ...last.map((name) => [name, stops.filter((state) => state.name === name)] as const),
  ])('replaces each instance once despite a stop at %s', async (_where, at) => {
    const [request, before] = [await replacing(), await now()];
    const input = await haltedAtEach(cluster, request, at, stopped);
    await endsWell(upgrade(cluster, input), request.to);
    await replacedOnce(before);
  });

  test('restores the group if Run Command fails, and can be resumed, at each of its states', async () => {
    const [request, before] = [await replacing(), await now()];
    let input: unknown = request;
    for (const state of statesWith('Run Command fails', 'replace')) {
      await refused(cluster, input, state);
      expect(await groupOf(cluster)).toMatchObject({ desired: 3, suspended: [] });
      input = resume;
    }
    await endsWell(upgrade(cluster, input), request.to);
    await replacedOnce(before);
  });

  test('succeeds after the loss of an instance at each of its states', async () => {
    let request = await replacing();
    for (const state of statesWith('an instance disappears', 'replace')) {
      if (!(await lost(cluster, request, state))) continue;
      await expectEnded(request.to);
      request = await replacing();
    }
    await endsWell(upgrade(cluster, request), request.to);
  });
});

/** Stops an upgrade while it waits for a new member. */
async function stopHalfway(request: unknown): Promise<void> {
  const end = await interrupted(cluster, request, states('Wait until a new member has joined'), stopped);
  expect(end).toMatchObject({ status: 'ABORTED' });
  expect((await rotationOf(cluster))?.restoredAt).toBeUndefined();
}

describe('RollingUpgrade that restores the group before it resumes', () => {
  test.each(['its Lambda dies', 'DynamoDB throttles it'] as const)('succeeds although %s', async (fault) => {
    const [request, before] = [await replacing(), await now()];
    await stopHalfway(request);
    await endsWell(interrupted(cluster, resume, statesWith(fault, 'resume'), fault), request.to);
    await replacedOnce(before);
  });

  test('can be resumed again after a stop', async () => {
    const [request, before] = [await replacing(), await now()];
    await stopHalfway(request);
    for (const state of statesWith(stopped, 'resume'))
      expect(await interrupted(cluster, resume, [state], stopped)).toMatchObject({ status: 'ABORTED' });
    await endsWell(upgrade(cluster, resume), request.to);
    await replacedOnce(before);
  });
});

/** Makes a service reject the calls of a task with an error that the SDK does not retry. */
const reject = (service: 'autoscaling' | 'dynamodb', task: string) =>
  cluster.localAws.services.disturbances.add({
    service,
    event: eventOf(task),
    kind: 'error',
    code: 'ValidationError',
    statusCode: 400,
    message: `not for ${task}`,
  });

describe('RollingUpgrade that cannot replace an instance', () => {
  const forbidden = () => reject('autoscaling', 'terminateInstance');

  test.each(['its Lambda dies', 'DynamoDB throttles it'] as const)(
    'restores the group although %s, and can be resumed',
    async (fault) => {
      const [request, before, rule] = [await replacing(), await now(), forbidden()];
      const end = await interrupted(cluster, request, statesWith(fault, 'failure'), fault);
      expect([end.status, rule.applied > 0]).toEqual(['FAILED', true]);
      expect(end.cause).toContain('not for terminateInstance');
      expect(await groupOf(cluster)).toMatchObject({ desired: 3, suspended: [] });
      expect(await lockOf(cluster)).not.toHaveProperty('joins');
      rule.remove();
      await endsWell(upgrade(cluster, resume), request.to);
      await replacedOnce(before);
    },
  );

  test('can be resumed after a stop at each state of the cleanup', async () => {
    const [request, before, rule] = [await replacing(), await now(), forbidden()];
    const input = await haltedAtEach(cluster, request, statesWith(stopped, 'failure'), stopped);
    rule.remove();
    await endsWell(upgrade(cluster, input), request.to);
    await replacedOnce(before);
  });
});

describe.each([['halt', 'finishUpgrade'] as const, ['refusal', 'takeLock'] as const])(
  'RollingUpgrade that fails (%s)',
  (path, task) => {
    test.each(['its Lambda dies', stopped] as const)('can be continued after: %s', async (fault) => {
      const [to, before, rule] = [await otherRelease(cluster), await startsOf(cluster), reject('dynamodb', task)];
      const [state] = statesWith(fault, path);
      const end = await interrupted(cluster, { to }, [state as UpgradeState], fault);
      expect([end.status, rule.applied > 0]).toEqual([fault === stopped ? 'ABORTED' : 'FAILED', true]);
      if (fault !== stopped) expect(end.cause).toContain(`not for ${task}`);
      rule.remove();
      await endsWell(upgrade(cluster, await inputToContinue(cluster, { to }, state as UpgradeState)), to);
      expect(await startedSince(cluster, before)).toEqual([1, 1, 1]);
    });
  },
);

describe('RollingUpgrade that is abandoned while it replaces an instance', () => {
  async function expectNextUpgrade(): Promise<void> {
    expect((await lockOf(cluster))?.holder).toBeUndefined();
    await within(60_000, 'the group has three instances', async () => (await groupOf(cluster)).instances.length === 3);
    expect(await groupOf(cluster)).toMatchObject({ desired: 3, suspended: [] });
    const request = await replacing();
    await endsWell(upgrade(cluster, request), request.to);
  }

  test.each(['its Lambda dies', 'DynamoDB throttles it'] as const)('restores the group although %s', async (fault) => {
    await stopHalfway(await replacing());
    const end = await succeeds(interrupted(cluster, abandon, statesWith(fault, 'abandon'), fault));
    expect(JSON.parse(end.output ?? '{}')).toMatchObject({ abandoned: true });
    await expectNextUpgrade();
  });

  test('can be abandoned again after a stop at each state of the cleanup', async () => {
    await stopHalfway(await replacing());
    for (const state of statesWith(stopped, 'abandon'))
      expect(await interrupted(cluster, abandon, [state], stopped)).toMatchObject({ status: 'ABORTED' });
    // The last stopped execution may have released the lock.
    const end = await upgrade(cluster, abandon);
    if (end.status !== 'SUCCEEDED') expect(end.cause).toContain('there is no halted upgrade to abandon');
    await expectNextUpgrade();
  });
});
