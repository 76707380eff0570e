/** The tasks of an operation that loses an instance, or the quorum. */

import { expect, test } from '@jest/globals';
import { mostReplans } from '#model/rules/deadlines.ts';
import { longestPauseSeconds } from '#model/versions/upgradeStep.ts';
import { type Agent, commands, envelopes, setAgents } from '../../fakes/agents.ts';
import { pass } from '../../fakes/time.ts';
import { instance, items } from '../localCluster.ts';
import { changeRecord } from '../regions/decide/regionFacts.ts';
import { recordOf } from '../rotation/decide/rotationFacts.ts';
import {
  before,
  changes,
  fails,
  given,
  groupIn,
  held,
  home,
  refuse,
  run,
  second,
  setGroup,
  stored,
  three,
  useObservedCluster,
} from './runTask.ts';

useObservedCluster();

const [from, to] = ['3.5.35', '3.5.36'];
const record = { token: 3, from, to, strategy: 'inPlace', v2Keys: 'keep', beganAt: 'then', done: [] };

test.each([
  ['InstanceNotReachable', {}, true],
  ['InstanceNotReachable', { instances: three }, false],
  ['InstanceNotReachable', { replans: 1 }, true],
  ['InstanceLost', { instances: three }, true],
  ['InstanceNotReachable', { replans: 2 }, false],
  ['InstanceNotReachable', { allowsRepairs: false }, false],
  ['InstanceNotReachable', { token: 4 }, false],
  ['States.Timeout', { alarmHalt: { alarms: ['orders'] } }, false],
  ['MemberNotUpgraded', {}, false],
  ['TimeIsUp', {}, false],
])('after %s and a lost instance, with %j in the lock, the upgrade continues: %s', async (error, more, continues) => {
  await given({
    lock: { holder: held.execution, token: 3, allowsRepairs: true, instances: ['i-0', 'i-2', 'i-3'], ...more },
  });
  expect(await run('findLoss', { failure: { Error: error }, waitSeconds: 60 })).toMatchObject({ continues });
});

const open = { holder: held.execution, token: 3, purpose: 'RollingUpgrade', allowsRepairs: true, instances: three };
const symptom = { failure: { Error: 'MemberNotHealthy' }, waitSeconds: 1_800 };
const silent = { silent: true };
/** Leaves i-3 without a leader. AWS still reports all instances as healthy. */
const loseQuorum = () => setAgents(silent, { 'i-3': { silent: false, seesNoLeader: true } });

test('a silent member is waited for less than ten minutes, unless AWS reports its loss', async () => {
  await given({ lock: open });
  setAgents({}, { 'i-1': silent });
  const loss = await run('findLoss', symptom);
  pass(480_000);
  expect(await run('checkStrength', { loss })).toMatchObject({ isFull: false });
  pass(110_000);
  await fails(run('checkStrength', { loss }), 'InstanceNotReachable', 'i-1');
  setGroup(['i-2', 'i-3'], { desired: 3 });
  expect(await run('checkStrength', { loss })).toMatchObject({ isFull: false });
});

test.each<[string, Agent, object, boolean]>([
  ['the new release crashes', { phase: 'crashLooping' }, {}, false],
  ['the release crashes that a rollback leaves', { phase: 'crashLooping' }, { back: true }, true],
  ['the members elect a leader', { seesNoLeader: true, forMs: 10_000 }, {}, true],
  ['another agent is silent too', silent, {}, true],
])('a member is silent, and %s', async (_, other, way, continues) => {
  await given({ lock: open, upgrade: { ...record, current: { from, to, ...way } } });
  setAgents({}, { 'i-1': silent, 'i-2': other });
  expect(await run('findLoss', symptom)).toMatchObject({ continues });
});

test('a quorum that is lost during the wait ends it, also within a long pause', async () => {
  await given({ lock: open });
  setAgents({}, { 'i-1': silent });
  const loss = await run('findLoss', { ...symptom, pauseSeconds: 300 });
  setAgents();
  expect(await run('checkStrength', { loss })).toMatchObject({
    isFull: false,
    waitsFor: [expect.stringContaining('pause')],
  });
  loseQuorum();
  await fails(run('checkStrength', { loss }), 'InstanceLost', 'no quorum');
  setAgents();
  pass(300_000);
  expect(await run('checkStrength', { loss })).toMatchObject({ isFull: true });
});

test('the checks during the longest pause fit into the history after every allowed loss, and renew the lease', async () => {
  await given({ lock: open });
  setAgents({}, { 'i-1': silent });
  const loss = await run('findLoss', { ...symptom, pauseSeconds: longestPauseSeconds });
  setAgents();
  let events = 0;
  // The waits only grow, so the first of each period gives its most checks.
  for (let seconds = 0, period = 600; seconds < longestPauseSeconds; seconds += period, period *= 1.5) {
    const { waitSeconds } = (await run('checkStrength', { loss })) as { waitSeconds: number };
    expect(waitSeconds).toBeLessThan(900);
    events += (9 * period) / waitSeconds;
    pass(period * 1_000);
  }
  expect(mostReplans * events).toBeLessThan(20_000);
  expect(await run('checkStrength', { loss })).toMatchObject({ isFull: true });
});

test('the wait for a successor ends at its deadline, and names the loss', async () => {
  await given();
  setGroup(['i-1', 'i-2'], { desired: 3 });
  const loss = { ...waiting.loss, what: 'i-3 was lost', deadline: new Date(Date.now() + 60_000).toISOString() };
  expect(await run('checkStrength', { loss })).toMatchObject({ isFull: false });
  pass(61_000);
  await fails(run('checkStrength', { loss }), 'InstanceLost', 'i-3 was lost');
});

test.each<[Agent, number]>([
  [{}, 3],
  [silent, 4],
])('after a halt in that wait with the voter %j, a hop by replacement has the capacity %i', async (voter, desired) => {
  const rotation = recordOf({ token: 3, current: { old: 'i-1', known: three, beganAt: 'then' } });
  await given({ lock: { ...open, alarmHalt: { alarms: ['orders'] } }, rotation });
  setGroup([...three, 'i-4'], { desired: 4 });
  setAgents({}, { 'i-2': voter });
  await fails(run('checkStrength', { loss: {} }, { operation: 'upgrade' }), 'ApplicationAlarm', 'orders');
  expect(groupIn().desired).toBe(desired);
});

const four = [...three, 'i-4'];
const replacing = recordOf({ token: 3, current: { old: 'i-1', known: three, beganAt: 'then' } });
const began = '2020-01-01T00:00:00Z';
const waiting = {
  loss: { what: 'i-0 was lost', beganAt: began, pausesUntil: began, deadline: '2999-01-01T00:00:00Z' },
};

test.each([
  ...['stopping', 'stopped', 'shutting-down', 'terminated'].map(
    (state) => [`is ${state} in EC2`, () => instance('i-1', state)] as const,
  ),
  ['is unhealthy for its group', () => setGroup(['i-1 InService Unhealthy', 'i-2', 'i-3'])],
  ['is terminated by its group', () => setGroup(['i-1 Terminating:Wait', 'i-2', 'i-3'])],
])('an instance that %s is lost', async (_, lose) => {
  await given({ lock: open });
  instance('i-2');
  lose();
  const loss = await run('findLoss', symptom);
  expect(loss).toMatchObject({ continues: true, what: 'i-1 was lost' });
  expect(loss).not.toHaveProperty('silence');
});

test.each([
  ['Auto Scaling has launched an additional instance', 'MemberNotHealthy', four],
  ['a step has missed a member', 'InstanceLost', three],
])('if %s, the wait is counted and audited, and lasts for the pause and its own time', async (_, error, instances) => {
  await given({ lock: open });
  setGroup(instances, { desired: 3 });
  const loss = await run('findLoss', { failure: { Error: error }, waitSeconds: 1_800, pauseSeconds: 60 });
  expect(loss).toMatchObject({ replans: 1, deadline: new Date(Date.now() + 1_860_000).toISOString() });
  expect((await stored('lock'))?.leaseUntilMs).toBeGreaterThan(Date.now());
  expect(await items('audit')).toHaveLength(1);
});

test('an operation that an operator has stopped, or that has no lock, does not continue after a loss', async () => {
  setGroup(['i-2', 'i-3']);
  expect(await run('findLoss', symptom)).toEqual({ continues: false });
  await given({ lock: open });
  const Cause = JSON.stringify({ ExecutionArn: 'hop', Status: 'ABORTED', Error: 'InstanceLost' });
  expect(await run('findLoss', { ...symptom, failure: { Error: 'States.TaskFailed', Cause } })).toEqual({
    continues: false,
  });
  expect(changes).toEqual([]);
});

test('an operation that has lost the majority does not wait, and does not continue after that fault', async () => {
  await given({ lock: open });
  setAgents(silent);
  for (const id of ['i-1', 'i-2']) instance(id, 'terminated');
  const { name, message, code } = await run('findLoss', symptom).catch((error) => error);
  expect([name, message]).toEqual(['InstanceLost', expect.stringContaining('no quorum')]);
  const Cause = JSON.stringify({ errorMessage: 'noise', code });
  expect(await run('findLoss', { ...symptom, failure: { Error: name, Cause } })).toEqual({ continues: false });
});

test('members of terminating instances count for the quorum while they run', async () => {
  await given({ lock: open });
  setGroup(['i-1 Terminating:Wait', 'i-2 Terminating:Wait', 'i-3']);
  expect(await run('findLoss', symptom)).toMatchObject({ continues: true });
});

test('an election of 25 s is no lost quorum', async () => {
  await given({ lock: open });
  setAgents({}, { 'i-2': { seesNoLeader: true, forMs: 25_000 } });
  expect(await run('checkStrength', waiting)).toMatchObject({ isFull: true });
});

test('a failed read of EC2 is neither a loss nor full strength', async () => {
  await given({ lock: open });
  refuse('ec2', 'DescribeInstances');
  await fails(run('findLoss', symptom), 'Refused');
  await fails(run('checkStrength', waiting), 'Refused');
});

test('a check needs one answer of each member, and none of EC2 in a region without instances', async () => {
  await given({ lock: open });
  setGroup([], { region: second });
  refuse('ec2', 'DescribeInstances', 'Refused', second);
  expect(await run('checkStrength', waiting)).toMatchObject({ isFull: true });
  expect(envelopes).toHaveLength(3);
});

test('a silent member that the lock does not list gets the whole wait for its successor', async () => {
  await given({ lock: { ...open, instances: [] } });
  setAgents({}, { 'i-1': silent });
  const loss = await run('findLoss', symptom);
  pass(2_000_000);
  setAgents({ unwell: 'it lags' });
  await fails(run('checkStrength', { loss }), 'MemberNotHealthy', 'it lags');
  setGroup(['i-2', 'i-3'], { desired: 3 });
  setAgents({ lists: ['i-2', 'i-3'] });
  expect(await run('checkStrength', { loss })).toMatchObject({ isFull: false });
});

test('a crash of the new release ends the wait of an upgrade, but not that of a later rotation', async () => {
  await given({ lock: open, upgrade: { ...record, current: { from, to } } });
  setAgents({}, { 'i-1': { phase: 'crashLooping' } });
  await fails(run('checkStrength', waiting), 'MemberNotHealthy', 'i-1');
  await given({ lock: { ...open, purpose: 'RotateInstances' } });
  expect(await run('checkStrength', waiting)).toMatchObject({ isFull: false });
});

test('an upgrade continues with one unhealthy member, which its next step repairs', async () => {
  await given({ lock: open });
  setAgents({}, { 'i-1': { unwell: 'it lags' } });
  expect(await run('checkStrength', waiting)).toEqual({ isFull: true, waitsFor: [], waitSeconds: expect.any(Number) });
});

test.each([true, false])('the second region is waited for only if it may join: %s', async (allowsJoining) => {
  await given({ lock: { ...open, purpose: 'MultiregionMigration', allowsJoining } });
  setGroup(['i-8'], { region: second });
  expect(await run('checkStrength', waiting)).toMatchObject({ isFull: !allowsJoining });
});

test.each([
  ['stays after a step has found a loss', 'InstanceLost', 'running', 4],
  ['stays after EC2 has lost an instance', 'MemberNotHealthy', 'stopped', 4],
  ['leaves after a failure without a loss', 'MemberNotHealthy', 'running', 3],
  ['leaves after a failure that no loss explains', 'TimeIsUp', 'stopped', 3],
])('the surplus instance of a hop %s', async (_, error, state, desired) => {
  await given({ lock: open, rotation: replacing });
  setGroup(four);
  instance('i-2', state);
  await run('restoreGroup', { failure: { Error: error } }, { operation: 'upgrade' });
  expect(groupIn().desired).toBe(desired);
});

test('the surplus instance of a hop stays after an error that the state retries', async () => {
  await given({ lock: open, rotation: replacing });
  setGroup(four);
  refuse('ec2', 'DescribeInstances');
  await fails(run('checkStrength', waiting, { operation: 'upgrade' }), 'Refused');
  expect(groupIn().desired).toBe(4);
});

/** The records of all operations, and one input for all of their steps. */
const records = {
  upgrade: record,
  rotation: recordOf({ token: 3 }),
  regions: changeRecord({ token: 3, home, second }),
};
const stepInput = {
  stateInput: {},
  request: { action: 'upgrade', to },
  hop: { kind: 'patch', from, to },
  previous: '',
  old: 'i-1',
  newMember: 'i-4',
  move: { region: home, old: 'i-1' },
  measured: [],
};
const choices = ['chooseHop', 'chooseMember', 'chooseInstance'] as const;

test.each([...choices, 'awaitHealthyCluster', 'chooseMove', 'removeMember', 'enableRegion', 'changeTiming'] as const)(
  '%s notices a loss although the successor has joined',
  async (task) => {
    await given({ ...records, lock: { ...open, instances: ['i-0', 'i-1', 'i-2'] } });
    await fails(run(task, stepInput), 'InstanceLost', 'i-0');
  },
);

test.each(choices)('%s notices a successor that was joining before the operation began', async (task) => {
  await given({ ...records, lock: open });
  setAgents({ learners: ['i-2'] });
  await fails(run(task, stepInput), 'InstanceLost', '2 of 3');
});

test('a loss does not interrupt an operation under whose lock no successor joins', async () => {
  await given({ ...records, lock: { ...open, allowsRepairs: false, instances: ['i-0'] } });
  expect((await run('awaitHealthyCluster')).members).toHaveLength(3);
  await run('removeMember', stepInput);
  expect(changes).toContain('TerminateInstance i-1');
});

test.each(['terminateInstance', 'removeMember'] as const)(
  '%s keeps a healthy member while EC2 has lost another, and its own termination is no loss',
  async (task) => {
    await given({ ...records, lock: open });
    setGroup(four);
    instance('i-2', 'stopped');
    await fails(run(task, stepInput), 'InstanceLost', 'i-2');
    expect(changes).not.toContain('TerminateInstance i-1');
    instance('i-2');
    instance('i-1', 'stopped');
    await run(task, stepInput);
    expect(changes).toContain('TerminateInstance i-1');
    expect(await stored('lock')).toMatchObject({ instances: ['i-2', 'i-3', 'i-4'] });
  },
);

test('a measurement fails for a loss only if AWS reports one', async () => {
  await given({ lock: open });
  setAgents(silent);
  const measure = () => run('measureRoundTrips', { instance: { instanceId: 'i-1', addresses: [] } });
  const measured = [{ member: 'i-2', roundTrips: [{ address: '10.0.0.1', ms: null }] }];
  await fails(measure(), 'InstanceNotReachable');
  instance('i-1', 'terminated');
  await fails(measure(), 'InstanceLost');
  await fails(run('changeTiming', { measured, maxRoundTripMs: 200 }), 'InstanceLost');
  await fails(run('recordTiming', { measured, found: three }), 'InstanceLost');
  refuse('ec2', 'DescribeInstances');
  await fails(measure(), 'InstanceNotReachable');
});

test.each([
  ['awaitMemberGone', 'InstanceNotReachable'],
  ['awaitHealthyCluster', 'MemberNotHealthy'],
] as const)('%s lets its state retry a silent member only while the others have a leader', async (task, retried) => {
  const input = { leaving: { observer: 'i-1', old: 'i-2' } };
  await given({ lock: open });
  setAgents({}, { 'i-1': silent });
  await fails(run(task, input), retried);
  loseQuorum();
  await fails(run(task, input), 'InstanceLost');
});

test('a command that arrives late is left to its agent, also without a quorum', async () => {
  await given({ lock: open });
  loseQuorum();
  before('PutItem', 1, () => pass(30_000));
  await run('awaitMemberGone', { leaving: { observer: 'i-3', old: 'i-2' } });
  expect(commands).toMatchObject([{ to: 'i-3', command: 'awaitMemberGone' }]);
});

test('a command that arrives within a second causes no query', async () => {
  await given({ lock: open });
  before('PutItem', 1, () => pass(1_000));
  await run('awaitMemberGone', { leaving: { observer: 'i-3', old: 'i-2' } });
  expect(envelopes).toHaveLength(1);
});
