/** The tasks of an upgrade. */

import { randomUUID } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { beginPause, toPauseRecord } from '#model/record/pause.ts';
import { readStop, recordStop } from '../../../tasks/maintenance/stops.ts';
import { handler } from '../../../tasks/upgrade/index.ts';
import type { MemberStep } from '../../../tasks/upgrade/tasks.ts';
import { stubVariable } from '../../environment.ts';
import { setAgents } from '../../fakes/agents.ts';
import { now, pass } from '../../fakes/time.ts';
import { recordOf } from '../rotation/decide/rotationFacts.ts';
import {
  before,
  changes,
  executionThat,
  fails,
  gitHub,
  given,
  groupIn,
  held,
  run,
  runTwice,
  setGroup,
  stored,
  three,
} from './runTask.ts';

const [from, to] = ['3.5.35', '3.5.36'];
const record = { token: 3, from, to, strategy: 'inPlace', v2Keys: 'keep', beganAt: 'then', done: [] };
const upgrading = (more: object = {}) => given({ upgrade: { ...record, ...more } });
const request = { action: 'upgrade', to, strategy: 'inPlace', v2Keys: 'keep' };
const hop = { kind: 'patch', from, to, snapshotCount: 0, v2Api: false };
const plan = { from, to, hops: [hop], order: [] };
const awaitHealth = (input: object) => run('awaitHealthyCluster', input, { operation: 'upgrade' });

export function upgradeTests(): void {
  test('the start, each hop and the end of an upgrade are recorded once', async () => {
    await upgrading({ token: 2, endedAt: 'then' });
    const recorded = (what: string) => ['write lock', 'write upgrade', `audit: ${what}`];
    const beganAt = now();
    const started = await runTwice('beginUpgrade', { request, plan });
    expect(started).toEqual({
      output: { beganAt },
      changes: ['write lock', 'write upgrade', 'write lock', 'audit: upgrade to 3.5.36 started'],
    });
    setAgents({ version: from });
    const next = { step: 'hop', hop, strategy: 'inPlace', done: 0, remaining: 1, members: three, backups: [] };
    expect(await run('chooseHop', { request })).toMatchObject(next);
    expect(groupIn().suspended).toEqual(['AZRebalance']);
    const hops = [{ to, endedAt: now() }];
    const hopped = await runTwice('recordHop', { hop, reported: [] });
    const resumed = ['write lock', 'ResumeProcesses eu-west-1'];
    expect(hopped).toEqual({
      output: { done: 1 },
      changes: [...resumed, ...recorded('every member runs etcd 3.5.36')],
    });
    setAgents({ version: to });
    expect(await run('chooseHop', { request })).toMatchObject({ step: 'done', done: 1, remaining: 0 });
    const output = { from, to, beganAt, endedAt: now(), abandoned: false, hops };
    const finished = await runTwice('finishUpgrade', { abandoned: false });
    expect(finished).toMatchObject({ output, changes: recorded('upgrade to 3.5.36 ended') });
  });

  test.each<['AZRebalance'[]]>([[[]], [['AZRebalance']]])(
    'a downgrade closes the lock and stops the rebalancing, and leaves the suspended processes %j',
    async (suspended) => {
      setGroup(three, { suspended });
      await upgrading({ token: 2, current: { from: '3.6.17', to } });
      await run('beginUpgrade', { request: { action: 'resume' }, plan });
      expect(await stored('lock')).not.toHaveProperty('allowsJoining');
      expect(groupIn().suspended).toEqual(['AZRebalance']);
      await run('recordHop', { hop, reported: [] });
      expect(await stored('lock')).toMatchObject({ allowsJoining: true });
      expect(groupIn().suspended).toEqual(suspended);
    },
  );

  test('the rebalancing that the hop of an earlier release has suspended stays so until the lock is released', async () => {
    await given({
      lock: { holder: held.execution, token: 3, purpose: 'RollingUpgrade', allowsRepairs: true, instances: three },
      rotation: recordOf({ region: 'eu-west-1', suspended: ['AZRebalance', 'InstanceRefresh'] }),
    });
    setGroup(three, { suspended: ['AZRebalance', 'InstanceRefresh'] });
    // `run` would choose the rotation's tasks with these names.
    const event = { input: held, state: 'any', execution: held.execution, redrives: 0 };
    await handler({ ...event, task: 'restoreGroup' });
    expect(groupIn().suspended).toEqual(['AZRebalance']);
    await handler({ ...event, task: 'releaseLock' });
    expect(groupIn().suspended).toEqual([]);
  });

  test('an upgrade keeps its time limit and its pauses after a loss', async () => {
    await upgrading({ token: 2, execution: held.execution });
    const options = { until: '2030-01-01T00:00:00.000Z', pauseBetweenHops: true, pauseBetweenMembersSeconds: 60 };
    const again = await run('checkUpgradeRedrive', { request: { ...request, ...options }, isAfterLoss: true });
    expect(again).toMatchObject({ ...options, action: 'resume' });
    await run('beginUpgrade', { request: again, plan });
    expect(await stored('upgrade')).toMatchObject({ until: options.until });
  });

  test('a halted upgrade is abandoned', async () => {
    await upgrading({ token: 2 });
    expect(await run('beginUpgrade', { request: { action: 'abandon' }, plan })).toEqual({ beganAt: 'then' });
    expect(changes).toContain('audit: abandon of the upgrade to 3.5.36 started');
    expect(await run('finishUpgrade', { abandoned: true })).toMatchObject({ to, abandoned: true });
    expect(changes).toContain('audit: upgrade to 3.5.36 abandoned');
  });

  test.each([
    ['no upgrade', null],
    ['an upgrade that has ended', { ...record, token: 2, endedAt: 'then' }],
  ])('abandoning records nothing if there is %s', async (_, upgrade) => {
    await given({ upgrade });
    await run('beginUpgrade', { request: { action: 'abandon' }, plan });
    expect(changes).toEqual(['write lock']);
    expect(await run('finishUpgrade', { abandoned: true })).toMatchObject({ to: '', abandoned: true, hops: [] });
    expect(changes).toEqual(['write lock']);
  });

  test('the chosen hop is recorded, with the strategy of the record and a member that serves the v2 API', async () => {
    await upgrading({ strategy: 'replace' });
    setGroup(['i-2']);
    setAgents({ version: from, v2Keys: [] });
    expect(await run('chooseHop', { request })).toMatchObject({ strategy: 'replace', v2Member: 'i-2' });
    expect(await stored('upgrade')).toHaveProperty('current', { from, to });
  });

  test('a member that cannot list its v2 keys does not prevent its rollback', async () => {
    await upgrading({ current: { from: to, to: '3.5.99', back: true } });
    setAgents({}, { 'i-1': { version: '3.5.99', v2Problem: 'no leader' } });
    const next = await run('chooseHop', { request: { ...request, action: 'rollBack', to: '' } });
    expect(next.hop).toMatchObject({ kind: 'rollBack', to });
  });

  test('a rollback that is no longer possible fails, and does not go forward', async () => {
    await upgrading({ to: '2.3.8', current: { from: '2.3.8', to: '3.0.17', back: true } });
    setAgents({ version: '3.0.17' });
    setGroup(['i-2']);
    const back = run('chooseHop', { request: { ...request, action: 'rollBack', to: '' } });
    await fails(back, 'UpgradeNotPossible', 'raises the cluster version');
  });

  test('the hops lead to the recorded release, whatever the requested target means by now', async () => {
    await upgrading();
    setAgents({ version: from });
    const next = await run('chooseHop', { request: { ...request, to: 'latest' } });
    expect(next).toMatchObject({ hop: { to }, remaining: 1 });
  });

  test('a member is backed up before a minor hop', async () => {
    await upgrading({ to: '3.6.17' });
    const next = await run('chooseHop', { request: { ...request, to: '3.6.17' } });
    expect(next).toMatchObject({ step: 'hop', hop: { kind: 'minor' }, backups: ['i-1'] });
  });

  test.each([
    [{ silent: true }, 'i-2 does not report its etcd release'],
    [{ v2Problem: 'timeout' }, 'the v2 store of i-2 could not be listed: timeout'],
  ])('a hop is chosen after a transient problem, but not while a member reports %j', async (agent, message) => {
    await upgrading();
    setGroup(['i-2']);
    setAgents({ version: from }, { 'i-2': { ...agent, forMs: 70_000 } });
    await fails(run('chooseHop', { request }), 'MemberNotHealthy', message);
    expect(changes).toEqual(['write lock']);
    expect(await run('chooseHop', { request })).toMatchObject({ step: 'hop' });
  });

  test('no hop is chosen to a release that is not available', async () => {
    await upgrading();
    setGroup(['i-2']);
    setAgents({ version: from, releases: [] });
    gitHub.files.clear();
    await fails(run('chooseHop', { request }), 'UpgradeNotPossible', 'etcd 3.5.36 for amd64 is not published');
  });

  test.each([
    [{ current: { from, to, back: true } }, { step: 'hop', hop: { kind: 'rollBack', to: from } }],
    [{}, { step: 'done' }],
  ])('a rollback with %j continues with %j', async (more, next) => {
    await upgrading({ to: from, ...more });
    setGroup(['i-2']);
    setAgents({ version: from });
    expect(await run('chooseHop', { request: { ...request, action: 'rollBack', to: '' } })).toMatchObject(next);
  });

  test('a member is chosen after a transient problem, but not while two are unhealthy', async () => {
    await given();
    const unwell = { unwell: 'no leader', forMs: 70_000 };
    setAgents({ version: from }, { 'i-1': { ...unwell, version: to }, 'i-2': unwell });
    const choose = (previous: string) => run('chooseMember', { hop, previous, stateInput: {} });
    await fails(choose(''), 'MemberNotHealthy', 'the upgrade stopped before the next member: no leader');
    expect((await choose('')).next).toMatchObject({ step: 'upgrade', member: 'i-1', remaining: 3 });
    await fails(choose('i-1'), 'MemberNotHealthy', 'i-1 is still not in the expected state');
  });

  test.each([
    ['a window', 'pause', 'TimeIsUp'],
    ['a window', 'pause#i-1', 'TimeIsUp'],
    ['a window', 'pause#i-3', 'upgrade'],
    ['an operator', 'pause', 'upgrade'],
  ])('in the maintenance of %s, the item %s gives %s for the last member, i-1', async (starter, item, outcome) => {
    const pause = toPauseRecord(beginPause({ minutes: 60, who: 'on call', reason: 'debugging' }, Date.now()));
    pass(1_000);
    await given({
      upgrade: { ...record, execution: `arn:etcd-RollingUpgrade:maintenance-${randomUUID()}` },
      'maintenance-runs': { working: [], isByOperator: starter === 'an operator' },
      [item]: pause,
    });
    setAgents({ version: to }, { 'i-1': { version: from } });
    const chosen = run('chooseMember', { hop, previous: '', stateInput: {} });
    expect(await chosen.then(({ next }) => next.step).catch(({ name }) => name)).toBe(outcome);
  });

  const orderOf = (...versions: readonly string[]) => versions.map((version) => ({ version }));
  const rollback = { from: to, to: from, hops: [{ kind: 'rollBack', from: to, to: from }], order: orderOf(from) };
  const patchEtcd = (isOn: boolean) => stubVariable('MAINTENANCE', JSON.stringify({ patchEtcd: isOn }));

  test.each([
    ['a rollback', 'rollBack', rollback, true],
    ['a resumed rollback', 'resume', rollback, true],
    [
      'a return of some members',
      'upgrade',
      { from, to: from, hops: [{ from, to: from }], order: orderOf(from, to) },
      true,
    ],
    ['a patch', 'upgrade', { ...plan, order: orderOf(from, '') }, false],
    [
      'the rollback of a minor',
      'rollBack',
      { ...rollback, hops: [{ kind: 'rollBack', from: '3.6.17', to: from }] },
      false,
    ],
  ])(
    '%s (%s) stops the windows before it changes a member, if it leaves a patch',
    async (_, action, planned, stops) => {
      patchEtcd(true);
      const runs = { working: [executionThat('RUNNING')], resumedAt: now() };
      await given({ upgrade: { ...record, token: 2, current: { from, to } }, 'maintenance-runs': runs });
      await runTwice('beginUpgrade', { request: { ...request, action }, plan: planned });
      expect(await stored('maintenance-runs')).toMatchObject(runs);
      expect((await readStop(true))?.what).toEqual(stops ? expect.stringContaining(`${to} to ${from}`) : undefined);
    },
  );

  test('a rollback stops no window without patchEtcd', async () => {
    patchEtcd(false);
    await upgrading({ token: 2, current: { from, to } });
    await run('beginUpgrade', { request: { action: 'rollBack' }, plan: rollback });
    expect(await readStop(true)).toBeNull();
  });

  test('a rollback keeps the stop that Maintenance writes at the same moment', async () => {
    patchEtcd(true);
    await upgrading({ token: 2, current: { from, to } });
    const patchStop = { at: now(), what: 'a crash', returnsTo: from };
    const round = { execution: executionThat('RUNNING'), works: true, patchEtcd: true, failure: undefined, patchStop };
    // The first write renews the lock.
    before('PutItem', 2, () => recordStop(round));
    await run('beginUpgrade', { request: { action: 'rollBack' }, plan: rollback });
    expect(await stored('maintenance-runs')).toMatchObject({ stop: patchStop, working: [round.execution] });
  });

  test("a member's step has a summary beside the fields of its state, and the lock names its member", async () => {
    await given();
    setAgents({ version: from }, { 'i-3': { version: to } });
    const stateInput = { token: 3, summary: 'of the step before' };
    const step = (await run('chooseMember', { hop, previous: 'i-3', stateInput })) as MemberStep;
    const { member, later } = step.next;
    expect(step).toMatchObject({ token: 3, next: { remaining: 2 } });
    expect(step.summary).toMatch(new RegExp(`${member}.*3\\.5\\.36.*member 2 of 3.*Done: i-3\\. Next: ${later[0]}`));
    expect(await stored('lock')).toHaveProperty('step', {
      position: 'member 2 of 3',
      unit: 'member' as const,
      instanceId: member,
      next: later[0],
    });
    setAgents({ version: to });
    await run('chooseMember', { hop, previous: member, stateInput });
    expect(await stored('lock')).not.toHaveProperty('step');
  });

  test.each<[string, string, { state?: object; input?: object; meanwhile?: () => void }]>([
    ['at once', 'i-2', {}],
    ['after a pause', 'i-3', { state: { pauseBetweenMembersSeconds: 1 } }],
    ['after a bake time', 'i-3', { state: { bake: { isOver: true } } }],
    ['in a retry', 'i-3', { input: { retries: 1 } }],
    ['after a delay', 'i-3', { meanwhile: () => pass(10_000) }],
    ['after a change of the group', 'MemberNotHealthy', { meanwhile: () => setGroup(['i-1', 'i-2']) }],
    ['in a redrive', 'Redriven', {}],
  ])(
    'if i-3 fails after the wait for health, the choice %s is %s',
    async (when, outcome, { state, input, meanwhile }) => {
      await given();
      const afterFirst = { hop, previous: 'i-1' };
      setAgents({ version: from }, { 'i-1': { version: to } });
      const stateInput = {
        health: await awaitHealth(afterFirst),
        pauseBetweenMembersSeconds: 0,
        ...state,
      };
      setAgents({ version: from }, { 'i-1': { version: to }, 'i-3': { unwell: 'it hangs' } });
      meanwhile?.();
      const redrives = Number(when === 'in a redrive');
      const chosen = run(
        'chooseMember',
        { ...afterFirst, stateInput, retries: 0, ...input },
        { redrives },
      ) as Promise<MemberStep>;
      expect(await chosen.then(({ next }) => next.member).catch(({ name }) => name)).toBe(outcome);
    },
  );

  test.each([
    ['a replacement', {}],
    ['a member that has kept its release', { hop, previous: 'i-1' }],
  ])('the wait for health makes no choice for %s', async (_, input) => {
    await given();
    setAgents({ version: from });
    expect(Object.keys(await awaitHealth(input))).toEqual(['members']);
  });

  test('instances join with the release of the hop, and afterwards only as successors', async () => {
    await given({ upgrade: record, rotation: { reason: 'upgrade of then to etcd 3.5.36', beganAt: 'earlier' } });
    expect(await run('allowJoiningAs', { hop })).toMatchObject({ token: 3, plan: { resumedFrom: 'earlier' } });
    expect(await stored('lock')).toMatchObject({ allowsJoining: true, joinAs: { version: to } });
    expect(await run('stopJoining')).toEqual({ closed: true });
    const keys = Object.keys((await stored('lock')) ?? {});
    expect(keys.sort()).toEqual(['allowsJoining', 'cluster', 'holder', 'item', 'leaseUntilMs', 'token']);
  });
}
