import { fail } from 'node:assert';
import { beforeEach, describe, expect, test } from '@jest/globals';
import type { MemberSpec } from '#model/process/arguments.ts';
import { getInterventionRule } from '#model/rules/interventions.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import type { StopPurpose } from '#model/rules/stopping.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import type { Tuning } from '../../../../agent/duties/runtime/services/tuning.ts';
import type { ClusterView } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { restartForSettings } from '../../../../agent/duties/settings/restartForSettings.ts';
import { decideRestartStep } from '../../../../agent/duties/stopping/restartForDuty.ts';
import type { EtcdCommand } from '../../../../agent/host/etcdProcess.ts';
import { resultAfter, useTimersWithSleep } from '../../../fakes/time.ts';
import type { Partly } from '../../../partly.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { freeTurns } from '../freeTurns.ts';

const viewOf = (size: number): ClusterView => {
  const members = Array.from({ length: size }, (_, index) => knownMember(`i-${index}`, { healthy: index !== 1 }));
  return partly<ClusterView>({ state: { members, leaderId: 'id-i-2', version: '3.5.36' } });
};
const first = { instanceId: 'i-0', handedOver: false };
const step = (size: number, purpose: StopPurpose = 'settings') => decideRestartStep(purpose, viewOf(size), first);

test('a changed setting stops no second member while one is down', () => {
  expect(step(5)).toEqual({ action: 'wait', reason: 'i-1 is not healthy' });
});

test('with the alarm NOSPACE, a higher quota is applied although a member is down, if the others are a quorum', () => {
  expect(step(5, 'settingsWithoutSpace')).toMatchObject({ action: 'restart' });
  expect(step(3, 'settingsWithoutSpace')).toEqual({ action: 'wait', reason: expect.stringContaining('2 are needed') });
});

const [down, learner, foreign] = [{ healthy: false }, { isLearner: true }, { foreign: true }];
test.each<[string, Partial<KnownMember>[], object, object?]>([
  ['a leader hands over to the healthy voters', [{}, {}, {}, learner], { to: [{ name: 'i-1' }, { name: 'i-2' }] }],
  ['a leader hands over from 3.3.0 on', [{}, {}, {}], { action: 'handOver' }, { version: '3.3.0' }],
  ['a leader before 3.3 restarts', [{}, {}, {}], { action: 'restart' }, { version: '3.2.32' }],
  ['a follower restarts', [{}, {}, {}], { action: 'restart' }, { leaderId: 'id-i-1' }],
  ['the only voter restarts although a learner is down', [{}, { ...learner, ...down }], { action: 'restart' }],
  ['an unhealthy member does not wait for itself', [down, {}, {}], { action: 'handOver' }],
  ['a foreign voter that is down is not waited for', [{}, {}, {}, {}, { ...foreign, ...down }], { action: 'handOver' }],
  ['one of two voters waits', [{}, {}], { reason: expect.stringContaining('2 are needed') }],
  ['a voter that has not started is waited for', [{}, {}, { name: '', ...down }], { reason: 'id-i-2 is not healthy' }],
  ['an instance without a member waits', [{ name: 'i-9' }], { reason: 'this instance is not a member yet' }],
])('%s', (_, changes, expected, more = {}) => {
  const members = changes.map((change, index) => knownMember(`i-${index}`, change));
  const view = partly<ClusterView>({ state: { members, leaderId: 'id-i-0', version: '3.5.36', ...more } });
  expect(decideRestartStep('settings', view, first)).toMatchObject(expected);
});

test('a leader restarts if etcd has rejected the handover', () => {
  const state = {
    members: ['i-0', 'i-1', 'i-2'].map((name) => knownMember(name)),
    leaderId: 'id-i-0',
    version: '3.5.36',
  };
  expect(decideRestartStep('settings', partly({ state }), { ...first, handedOver: true })).toMatchObject({
    action: 'restart',
  });
});

const noNewFlags: Partial<Tuning> = { review: async () => {}, whileTrying: (restart) => restart() };

describe('a member of three', () => {
  const members = ['i-0', 'i-1', 'i-2'].map((name) => knownMember(name));
  const state = { members, leaderId: 'id-i-0', version: '3.5.36' };
  const usual = {
    view: { state } as object,
    /** The view from the restart on. */
    later: null as object | null,
    pid: 7 as number | null,
    stale: false,
    elections: false,
    lockedFromMs: 1e9,
    healthyFromMs: 0,
    /** Until when the end of a burst is awaited, and whether it has ended then. */
    burst: null as { untilMs: number; ends: boolean } | null,
  };

  /** @returns what happened at which second, and why there was no restart */
  async function restart(changes: Partial<typeof usual>): Promise<(string | null)[]> {
    useTimersWithSleep();
    const { view, later, pid, stale, elections, lockedFromMs, healthyFromMs, burst } = { ...usual, ...changes };
    const done: string[] = [];
    const note = (what: string) => async () => void done.push(`${what} ${Date.now() / 1_000}`);
    const readLock = async () => (Date.now() >= lockedFromMs ? { holder: 'upgrade-1', purpose: 'Upgrade' } : null);
    let isRead = false;
    let measuredAtMs = 0;
    const context = contextWith({
      identity: { instanceId: 'i-0' },
      disk: { member: () => null },
      record: { lock: readLock, audit: async () => {} },
      clock: { awsMs: () => 0 },
      turns: freeTurns(),
      readClusterView: async () => (done.includes('restart 2') && later) || view,
      observe: async () => ({ status: { alarms: [], readAndWrite: { ok: Date.now() >= healthyFromMs } } }),
      supervisor: { pid, restart: note('restart') },
      etcd: { membership: () => ({ moveLeader: note('hand over') }) },
      transport: { isStale: () => stale, mustEndAccess: () => false, lacksRevocationList: () => false },
      tuning: {
        ...noNewFlags,
        async refresh() {
          isRead = true;
        },
        async readLog() {
          measuredAtMs = Date.now();
        },
        getCatchUpChange: () => burst && { from: 5_000, to: 85 },
        awaitsEndOfBurst: () => burst !== null && measuredAtMs < burst.untilMs,
        isPending: () => isRead && !(burst?.ends && measuredAtMs >= burst.untilMs),
        changesElections: () => elections,
      },
    });
    const draining = {
      drain: () =>
        note('drain')()
          .then(() => context.clock.sleep(2_000))
          .then(() => {}),
      undrain: note('undrain'),
    };
    const reason = await resultAfter(
      400_000,
      restartForSettings(context, draining, async () => 60),
    );
    return [...done, reason];
  }

  const restarted = ['drain 0', 'hand over 2', 'restart 2'];
  const locked = 'upgrade-1 holds the lock (Upgrade)';
  const differing = { state: { ...state, members: members.with(2, knownMember('i-2', { differs: true })) } };
  const view = { state: null, reason: 'no leader', leaderless: true };
  test.each<[string, Partial<typeof usual>, (string | null)[]]>([
    ['waits while the data of another differs', { view: differing }, ['i-2 holds different data']],
    ['restarts for certificates even then', { view: differing, stale: true }, [...restarted, 'undrain 2', null]],
    ['is only drained if a burst ends', { burst: { untilMs: 9_000, ends: true } }, ['drain 0', 'undrain 9', null]],
    [
      'restarts if it continues',
      { burst: { untilMs: 9_000, ends: false } },
      ['drain 0', 'hand over 9', 'restart 9', 'undrain 9', null],
    ],
    ['returns to DNS once it is healthy', { healthyFromMs: 60_000 }, [...restarted, 'undrain 60', null]],
    ['waits 10 s and 5 minutes for its health', { healthyFromMs: 1e9 }, [...restarted, 'undrain 312', null]],
    ['is drained for certificates while there is a leader', { stale: true }, [...restarted, 'undrain 2', null]],
    ['stays out of DNS if the cluster cannot be read afterwards', { later: view }, [...restarted, null]],
    ['is not drained under the lock', { lockedFromMs: 0 }, [locked]],
    ['does not stop if the lock is taken while it is drained', { lockedFromMs: 1 }, ['drain 0', 'undrain 2', locked]],
    ['restarts without a leader for another election timeout', { view, elections: true }, ['restart 0', null]],
    ['restarts without a leader for certificates', { view, stale: true }, ['restart 0', null]],
    ['does not restart without a leader for other settings', { view }, ['no leader']],
    ['does not restart without a leader if etcd is down', { view, stale: true, pid: null }, ['no leader']],
    ['does not restart while the leader is only unknown', { view: { state: null, reason: '?' }, stale: true }, ['?']],
  ])('%s', async (_, changes, expected) => expect(await restart(changes)).toEqual(expected));
});

describe('an only member', () => {
  const state = { members: [knownMember('i-0')], leaderId: 'id-i-0', version: '3.1.20' };
  const halted = { holder: 'upgrade-1', purpose: 'RollingUpgrade', leaseUntilMs: 1 };
  const spec = { name: 'i-0', version: '3.1.20', address: '10.0.0.1', members: [], tuning: { snapshotCount: 100 } };
  const command = { binary: 'etcd', arguments: ['--snapshot-count=100'], dataDir: '/data' };
  let member: MemberSpec;
  let started: EtcdCommand | null;
  beforeEach(() => {
    member = { ...spec, dataDir: '/data', clusterToken: 'token', clusterState: 'existing' };
    started = null;
  });

  /** @returns why it was restarted, or why not; null if no restart was necessary */
  async function restart(
    lock: object,
    isStale: boolean,
    isPending: boolean,
    more: Partly<AgentContext> = {},
  ): Promise<string | null> {
    let restartedFor: string | null = null;
    const context = contextWith({
      identity: { instanceId: 'i-0' },
      disk: {
        member: () => member,
        keepMember(next: MemberSpec) {
          member = next;
        },
      },
      record: {
        lock: async () => lock,
        async audit({ why }: { why: string }) {
          restartedFor = why;
        },
      },
      clock: { awsMs: () => 2 },
      turns: freeTurns(),
      readClusterView: async () => ({ state }),
      observe: async () => ({ status: { alarms: [], readAndWrite: { ok: true } } }),
      supervisor: {
        async restart(_purpose, change) {
          started = await (change?.(command) ?? command);
        },
      },
      transport: { isStale: () => isStale, mustEndAccess: () => false, lacksRevocationList: () => false },
      tuning: { ...noNewFlags, refresh: async () => {}, isPending: () => isPending },
      ...more,
    });
    return (await restartForSettings(context, partly({}))) ?? restartedFor;
  }

  test('restarts for renewed certificates also under the lock of a halted upgrade, as they expire', async () => {
    expect(await restart(halted, true, false)).toContain('its certificates were renewed');
    expect(await restart(halted, true, true)).toContain('settings have changed');
    expect([started, member.tuning]).toEqual([command, spec.tuning]);
  });

  describe('under NOSPACE', () => {
    const withoutSpace = (raisesQuota: boolean) => ({
      observe: async () => ({ status: { alarms: ['NOSPACE'], readAndWrite: { ok: true } } }),
      tuning: { ...noNewFlags, refresh: async () => {}, isPending: () => true, raisesQuota: () => raisesQuota },
    });

    test('gets a higher quota despite a halted upgrade, but waits for a running one', async () => {
      expect(await restart({ ...halted, leaseUntilMs: 3 }, false, true, withoutSpace(true))).toContain('the lock');
      expect(await restart(halted, false, true, withoutSpace(false))).toContain('the lock');
      expect(await restart(halted, false, true, withoutSpace(true))).toContain('settings have changed');
      expect([started, member.tuning]).toEqual([command, spec.tuning]);
    });

    test.each([true, false])('ignores a pause only for a higher quota: %s', async (raisesQuota) => {
      const purposes: StopPurpose[] = [];
      const supervisor = { restart: async (purpose: StopPurpose) => void purposes.push(purpose) };
      await restart({}, false, true, { ...withoutSpace(raisesQuota), supervisor });
      expect(purposes.map((purpose) => getInterventionRule(purpose).inPause === 'runs')).toEqual([raisesQuota]);
    });
  });

  test('takes no turn for settings under that lock', async () => {
    expect(await restart(halted, false, true, { turns: { take: () => fail('a turn was taken') } })).toBe(
      'upgrade-1 holds the lock (RollingUpgrade)',
    );
  });

  test('restarts without the small snapshot count of an upgrade that was abandoned', async () => {
    expect(await restart({}, false, false)).toContain('an abandoned upgrade');
    expect(started?.arguments).toContain('--name=i-0');
    expect(started?.arguments.join()).not.toContain('--snapshot-count');
    started = null;
    expect([await restart({}, false, false), started]).toEqual([null, null]);
  });

  test('stops accepting the certificates of the old members once the adoption has ended', async () => {
    const { tuning: _, ...usual } = member;
    member = { ...usual, admitsOldPeers: true };
    const inPhase = (phase: 'removing' | 'adopted', isStale = false) => {
      let why: unknown = null;
      const audit = async (entry: { why: string }) => {
        why = entry.why;
      };
      const record = { lock: async () => null, adoption: async () => ({ phase }), audit };
      return restart({}, isStale, false, { record }).then(() => why);
    };
    expect([await inPhase('removing'), started]).toEqual([null, null]);
    expect([await inPhase('adopted', true), started]).toEqual([expect.stringContaining('were renewed'), command]);
    expect([await inPhase('adopted'), member]).toEqual(['it still accepts the certificates of the old members', usual]);
    expect(await inPhase('adopted')).toBeNull();
  });

  test('keeps running if its disk is too full for the new snapshot count', async () => {
    const disk = { member: () => member, keepMember: () => fail('no space left') };
    await expect(restart({}, false, false, { disk })).rejects.toThrow('no space left');
    expect(started).toBeNull();
  });
});
