/** The tasks of an operation that loses an instance, or the quorum. */

import { expect, test } from '@jest/globals';
import { type Agent, setAgents } from '../../fakes/agents.ts';
import { pass } from '../../fakes/time.ts';
import { recordOf } from '../rotation/decide/rotationFacts.ts';
import { fails, given, groupIn, held, run, setGroup, three, useObservedCluster } from './runTask.ts';

useObservedCluster();

const [from, to] = ['3.5.35', '3.5.36'];
const record = { token: 3, from, to, strategy: 'inPlace', v2Keys: 'keep', beganAt: 'then', done: [] };

test.each([
  ['InstanceNotReachable', {}, true],
  ['InstanceNotReachable', { instances: three }, false],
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
  expect(await run('checkStrength', { loss })).toMatchObject({ isFull: false });
  setAgents(silent, { 'i-3': { silent: false, seesNoLeader: true } });
  await fails(run('checkStrength', { loss }), 'InstanceLost', 'no quorum');
  setAgents();
  pass(300_000);
  expect(await run('checkStrength', { loss })).toMatchObject({ isFull: true });
});

test('the wait for a successor ends at its deadline, and names the loss', async () => {
  await given();
  setGroup(['i-1', 'i-2'], { desired: 3 });
  const loss = { what: 'i-3 was lost', deadline: new Date(Date.now() + 60_000).toISOString() };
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
