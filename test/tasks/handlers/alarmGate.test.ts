/** The tasks that watch the application's alarms before and during an upgrade. */

import { randomUUID } from 'node:crypto';
import { describe, expect, jest, test } from '@jest/globals';
import { handler as freeOwnLock } from '../../../tasks/maintenance/freeOwnLock.ts';
import { checkPatch } from '../../../tasks/maintenance/patchChecks.ts';
import { stubVariable } from '../../environment.ts';
import { type Agent, envelopes, setAgents } from '../../fakes/agents.ts';
import { now, pass } from '../../fakes/time.ts';
import { partly } from '../../partly.ts';
import { describedExecution, localAws } from '../localCluster.ts';
import { executionThat, fails, given, held, refuse, run, stored, three, useObservedCluster } from './runTask.ts';

useObservedCluster();

const [from, to] = ['3.5.35', '3.5.36'];
const record = { token: 3, from, to, strategy: 'inPlace', v2Keys: 'keep', beganAt: 'then', done: [] };
const request = { action: 'upgrade', to, strategy: 'inPlace', v2Keys: 'keep' };

const upgrade = { ...record, bakeSeconds: 300, current: { from, to } };
const lock = { holder: held.execution, token: 3, purpose: 'RollingUpgrade', allowsRepairs: true, instances: three };
const idle = { lock: null, bootstrap: { createdAt: 'then' } };
const firing = { StateValue: 'ALARM' };
const withoutData = { StateValue: 'INSUFFICIENT_DATA' };
const deleted = { AlarmName: 'another' };
const crashing: Agent = { phase: 'crashLooping' };
const check = (isBeforeMembers = false) => run('checkAlarms', { isBeforeMembers });
const checkWindow = () =>
  checkPatch(partly({ releases: {}, instances: [] }), [{ name: 'patch', text: '', input: { to } }]);

/** Gives the first of two alarms these fields. */
function setAlarm(alarm: object): void {
  const MetricAlarms = [
    { AlarmName: 'errors', StateValue: 'OK', ...alarm },
    { AlarmName: 'latency', StateValue: 'OK' },
  ];
  jest.spyOn(localAws.services.cloudWatch.operations, 'DescribeAlarms').mockReturnValue({ MetricAlarms });
}

/** Names both alarms in the settings. By default, an upgrade is in a hop with bake times. */
async function gateWith(alarm: object, items: Record<string, object | null> = { lock, upgrade }): Promise<void> {
  setAlarm(alarm);
  await given({ settings: { alarmGate: { alarms: ['errors', 'latency'], bakeSeconds: 300 } }, ...items });
}

test('one firing alarm halts the upgrade, and the lock names it', async () => {
  await gateWith(firing);
  await fails(check(), 'ApplicationAlarm', '"errors"');
  expect(await stored('lock')).toMatchObject({ alarmHalt: { alarms: ['errors'] } });
  expect(await stored('lock')).not.toHaveProperty('alarmHalt.isUntouched');
  expect(await stored('upgrade')).toMatchObject({ hasAlarmFired: true });
});

test('the plan warns of an alarm that needs longer than the bake time', async () => {
  await gateWith({ Period: 300, EvaluationPeriods: 3 }, idle);
  setAgents({ version: from });
  const { warnings } = await run('planUpgrade', { request });
  expect(warnings).toContainEqual(expect.stringMatching(/"errors" needs 15 min/));
  const ofWindow = await checkWindow();
  expect(ofWindow.warnings).toContainEqual(expect.stringMatching(/"errors" needs 15 min/));
});

test.each([
  ['fires', () => setAlarm(firing)],
  ['does not exist', () => setAlarm(deleted)],
  ['cannot be read', () => refuse('monitoring', 'DescribeAlarms')],
])('no upgrade or patch begins while an alarm %s, unless the operator ignores it', async (_, disturb) => {
  await gateWith({}, idle);
  setAgents({ version: from });
  disturb();
  await fails(run('planUpgrade', { request }), 'PreflightFailed', 'ignoreAlarms');
  expect((await checkWindow()).skipsFor).toEqual([expect.stringContaining('"errors"')]);
  const plan = await run('planUpgrade', { request: { ...request, ignoreAlarms: true } });
  expect(plan).not.toHaveProperty('bakeSeconds');
  expect(plan.warnings).toContainEqual(expect.stringContaining('"errors"'));
});

test('an alarm without data only causes a warning, and the upgrade gets the bake time of its input', async () => {
  await gateWith(withoutData, idle);
  setAgents({ version: from });
  const plan = await run('planUpgrade', { request: { ...request, bakeTimeSeconds: 40 } });
  expect(plan.warnings).toContainEqual(expect.stringContaining('"errors"'));
  await given();
  await run('beginUpgrade', { request, plan });
  expect(await stored('upgrade')).toMatchObject({ bakeSeconds: 40 });
});

test('a halted upgrade can go back while its alarm fires, and resumes with its own bake time afterwards', async () => {
  const holder = executionThat('FAILED');
  await gateWith(firing, {
    ...idle,
    lock: { ...lock, holder },
    upgrade: { ...upgrade, execution: holder, bakeSeconds: 40 },
  });
  setAgents({ version: from }, { 'i-1': { version: to } });
  const plan = (action: string) => run('planUpgrade', { request: { ...request, action, to: '' } });
  const refusal = await plan('resume').catch((error) => error);
  expect(refusal).toMatchObject({
    name: 'PreflightFailed',
    message: expect.not.stringContaining('To upgrade without'),
  });
  expect(await plan('rollBack')).not.toHaveProperty('bakeSeconds');
  setAlarm(deleted);
  await fails(plan('resume'), 'PreflightFailed', 'To upgrade without');
  setAlarm({});
  expect(await plan('resume')).toMatchObject({ bakeSeconds: 40 });
});

test('an execution that plans again leaves a firing alarm to its next check, which names the way back', async () => {
  await gateWith(firing, { ...idle, lock, upgrade: { ...upgrade, execution: held.execution } });
  setAgents({ version: from }, { 'i-1': { version: to } });
  expect(await run('planUpgrade', { request: { ...request, action: 'resume' } })).toMatchObject({ bakeSeconds: 300 });
});

test('each member gets its whole bake time', async () => {
  await gateWith({});
  for (const _ of ['i-1', 'i-2']) {
    expect(await check()).toMatchObject({ isOver: false });
    pass(299_500);
    expect(await check()).toMatchObject({ isOver: false, waitSeconds: 1 });
    pass(2_000);
    expect(await check()).toMatchObject({ isOver: true, waitSeconds: 0 });
  }
  expect(await stored('upgrade')).toEqual({ cluster: 'etcd', item: 'upgrade', ...upgrade });
});

test('an alarm at the last check halts the upgrade, also in a repeated task after its end', async () => {
  await gateWith({});
  await check();
  pass(300_000);
  setAlarm(firing);
  await fails(check(), 'ApplicationAlarm');
  setAlarm({});
  await fails(check(), 'ApplicationAlarm');
  expect(await stored('lock')).not.toHaveProperty('bake');
});

test('a bake time does not end while the state of an alarm is unknown', async () => {
  await gateWith({});
  await check();
  pass(300_000);
  const refusal = refuse('monitoring', 'DescribeAlarms');
  await fails(check(), 'AlarmNotReadable');
  refusal.remove();
  setAlarm(deleted);
  await fails(check(), 'AlarmNotReadable');
  setAlarm({});
  expect(await check()).toMatchObject({ isOver: true });
});

test('a deleted alarm does not hide one that fires', async () => {
  await gateWith({ ...firing, AlarmName: 'latency' });
  await fails(check(), 'ApplicationAlarm', '"latency"');
});

test('the record collects the alarms that have no data at the end of a bake time', async () => {
  await gateWith(withoutData, { upgrade: { ...upgrade, alarmsWithoutData: ['latency'] } });
  await check();
  expect(await stored('upgrade')).toMatchObject({ alarmsWithoutData: ['latency'] });
  pass(300_000);
  expect(await check()).toMatchObject({ isOver: true });
  expect(await stored('upgrade')).toMatchObject({ alarmsWithoutData: ['latency', 'errors'] });
});

test('before its first member, a hop reads the alarms once, and notes the time for a restore', async () => {
  await gateWith({});
  setAgents({ version: from });
  expect(await check(true)).toMatchObject({ isOver: true });
  expect(await stored('upgrade')).toMatchObject({ timesBefore: { [to]: now() } });
  setAlarm(firing);
  await fails(check(true), 'ApplicationAlarm');
  expect(await stored('lock')).toMatchObject({ alarmHalt: { isUntouched: true } });
});

test.each<[string, Agent, boolean]>([
  ['begins with a member that has the new release', { version: to }, true],
  ['begins with a member whose release is unknown', { silent: true }, true],
  ['has restarted a member with the old release', {}, false],
])('a hop that %s has a bake time, and notes no time for a restore', async (_, agent, isBeforeMembers) => {
  await gateWith({});
  setAgents({ version: from }, { 'i-1': agent });
  expect(await check(isBeforeMembers)).toMatchObject({ isOver: false });
  setAgents({ version: from });
  expect(await check(isBeforeMembers)).toMatchObject({ isOver: false });
  expect(await stored('upgrade')).not.toHaveProperty('timesBefore');
});

test('a bake time ends early if the quorum is lost, or the new release crashes', async () => {
  await gateWith({});
  await check();
  setAgents({ seesNoLeader: true });
  await fails(check(), 'InstanceLost', 'no quorum');
  setAgents({ seesNoLeader: true }, { 'i-1': crashing });
  await fails(check(), 'MemberNotHealthy', 'i-1');
  expect(await stored('lock')).toHaveProperty('crashHalt');
});

test('the first and the last check leave the members to the states beside them', async () => {
  await gateWith({});
  await check();
  pass(300_000);
  await check();
  expect(envelopes).toEqual([]);
});

test('a bake time continues while the group cannot be read', async () => {
  await gateWith({});
  await check();
  refuse('autoscaling', 'DescribeAutoScalingGroups');
  expect(await check()).toMatchObject({ isOver: false });
});

describe('while an upgrade waits for a successor,', () => {
  const checkStrength = () =>
    run('checkStrength', { loss: { pausesUntil: '2020-01-01T00:00:00Z' } }, { operation: 'upgrade' });

  test('one firing alarm halts it', async () => {
    await gateWith({});
    expect(await checkStrength()).toMatchObject({ isFull: true });
    setAlarm(firing);
    await fails(checkStrength(), 'ApplicationAlarm', '"errors"');
  });

  test.each([
    ['it ignores the alarms', { upgrade: { ...upgrade, bakeSeconds: undefined } }],
    ['it is between two hops', { upgrade: { ...upgrade, current: undefined } }],
    ['it has ended', { upgrade: { ...upgrade, endedAt: 'then' } }],
    ['the record is that of an earlier one', { upgrade: { ...upgrade, token: 2 } }],
    ['a deployment has removed the setting', { upgrade, settings: {} }],
  ])('no alarm halts it if %s', async (_, items) => {
    await gateWith(firing, items);
    expect(await checkStrength()).toMatchObject({ isFull: true });
  });
});

test.each([
  ['the execution ignores the alarms', { upgrade: record }],
  ['a deployment has removed the setting', { upgrade, settings: {} }],
])('there is no bake time if %s', async (_, items) => {
  await gateWith(firing, items);
  expect(await check()).toMatchObject({ isOver: true, waitSeconds: 0 });
});

test.each<[string, object, Agent, boolean, object?]>([
  ['keeps its lock for a rollback if an alarm fires by now', firing, {}, false],
  ['keeps its lock for a rollback if the new release crashes', {}, crashing, false],
  ['is abandoned if it has done no harm', {}, {}, true],
  [
    'keeps its lock after a crash also without bake times',
    {},
    crashing,
    false,
    { ...record, current: upgrade.current },
  ],
])('a failed patch of a window %s', async (_, alarm, agent, freed, patch = upgrade) => {
  const holder = held.execution.replace('Operation:own', `RollingUpgrade:maintenance-${randomUUID()}`);
  jest
    .spyOn(localAws.services.states.operations, 'DescribeExecution')
    .mockReturnValue(describedExecution(holder, 'FAILED'));
  stubVariable('MAINTENANCE', JSON.stringify({ patchEtcd: true }));
  await gateWith(alarm, { lock: { ...lock, holder }, upgrade: patch });
  setAgents({}, { 'i-1': agent });
  const progress = { failure: { Error: 'MemberNotHealthy' } };
  expect(await freeOwnLock(partly({ execution: held.execution, run: {}, progress }))).toEqual({ freed });
});
