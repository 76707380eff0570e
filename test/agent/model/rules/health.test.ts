import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { ReasonCode } from '#model/reports/reasons.ts';
import { decideBoot, type RecordFacts } from '#model/rules/bootstrap.ts';
import {
  answersReads,
  describeMissingHttp2,
  type HealthExpectation,
  judgeHealth,
  type ObservedStatus,
} from '#model/rules/health.ts';
import { forAll, forMany } from '../../../forAll.ts';
import { healthyMember } from '../members.ts';

const well = { ...healthyMember, name: 'a', leaderId: '1', members: ['a', 'b'] };
const expected: HealthExpectation = { version: '3.5.36', members: ['a', 'b'] };

const observation: fc.Arbitrary<ObservedStatus> = fc.record({
  name: fc.constant('a'),
  processRunning: fc.boolean(),
  crashLooping: fc.boolean(),
  serverVersion: fc.constantFrom(null, '3.5.36', '3.4.15'),
  clusterVersion: fc.constantFrom(null, '3.5.0'),
  leaderId: fc.constantFrom(null, '1'),
  learner: fc.boolean(),
  readAndWrite: fc.constantFrom({ ok: true as const }, { ok: false as const, error: 'etcdserver: not capable' }),
  members: fc.constantFrom(null, ['a', 'b'], ['a'], ['a', 'b', '']),
  alarms: fc.constantFrom([], ['NOSPACE']),
  offersHttp2: fc.constantFrom(null, true, false),
});

describe('a member', () => {
  test('is healthy only with a successful read and write, a leader, and the expected version and members', () => {
    forAll(observation, (status) => {
      const verdict = judgeHealth(status, expected);
      if (verdict.verdict !== 'healthy') return expect(verdict.reasons.length).toBeGreaterThan(0);
      expect(status).toMatchObject({
        processRunning: true,
        crashLooping: false,
        serverVersion: '3.5.36',
        leaderId: '1',
        learner: false,
        readAndWrite: { ok: true },
        members: ['a', 'b'],
        alarms: [],
      });
      expect(status.offersHttp2).not.toBe(false);
    });
    expect(judgeHealth(well, expected)).toEqual({ verdict: 'healthy' });
    expect(judgeHealth(well, { version: null, members: [] })).toEqual({ verdict: 'healthy' });
  });

  test.each<[Partial<ObservedStatus>, 'converging' | 'unhealthy', string, ReasonCode?]>([
    [{ processRunning: false }, 'converging', 'etcd on a is not running'],
    [{ serverVersion: null }, 'converging', 'etcd on a does not answer /version'],
    [{ leaderId: null }, 'converging', 'a sees no leader', 'noLeader'],
    [{ learner: true }, 'converging', 'a is still a learner'],
    [{ members: null }, 'converging', 'a does not list the members', 'noMemberList'],
    [{ members: ['a'] }, 'converging', 'a does not list the member b'],
    [{ members: ['a', 'b', 'c'] }, 'converging', 'a lists a member c that is not expected'],
    [{ members: ['a', 'b', ''] }, 'converging', 'a lists a member (not started yet) that is not expected'],
    [
      { readAndWrite: { ok: false, error: 'etcdserver: not capable' } },
      'converging',
      'a read and write at a failed: etcdserver: not capable',
      'requestFailed',
    ],
    [{ refusesTls: true }, 'converging', 'a serves plain HTTP, but refuses TLS connections', 'tlsRefused'],
    [{ crashLooping: true }, 'unhealthy', 'etcd on a exits repeatedly'],
    [{ alarms: ['CORRUPT'] }, 'unhealthy', 'the cluster refuses writes: it has the alarm CORRUPT', 'alarm:CORRUPT'],
    [{ offersHttp2: false }, 'unhealthy', describeMissingHttp2('a')],
    [{ serverVersion: '3.4.15' }, 'unhealthy', 'a runs etcd 3.4.15, not 3.5.36'],
  ])('%j: %s, %s', (change, verdict, reason, code = 'other') => {
    expect(judgeHealth({ ...well, ...change }, expected)).toEqual({ verdict, reasons: [reason], codes: [code] });
  });
});

const member = (instanceId: string) => ({
  name: instanceId,
  instanceId,
  zone: 'a',
  address: '10.0.0.1',
  peerUrl: '',
  clientUrl: '',
});
const claim = fc.constantFrom(null, 'mine', 'other');
const boot = fc.record({
  instanceId: fc.constant('i-1'),
  diskHasMember: fc.boolean(),
  claimOnDisk: claim,
  claimInRecord: claim,
  bootstrap: fc.option(
    fc.record(
      {
        members: fc.constantFrom([member('i-1'), member('i-2')], [member('i-2')]),
        createdAt: fc.constant('2026-01-01T00:00:00Z'),
      },
      { requiredKeys: ['members'] },
    ),
  ),
});

interface Boot {
  readonly instanceId: string;
  readonly diskHasMember: boolean;
  readonly claimOnDisk: string | null;
  readonly claimInRecord: string | null;
  readonly bootstrap: RecordFacts['bootstrap'];
}

/** Decides for a disk without other markers. @returns the phase in place of the action `wait` */
function decisionOf({ instanceId, diskHasMember, claimOnDisk, claimInRecord, bootstrap }: Boot) {
  const data = { hasMember: diskHasMember, hasRun: false, owner: null, claim: claimOnDisk, spec: null };
  const record = { bootstrap, adoption: null, claim: claimInRecord };
  const decision = decideBoot({ instanceId, disk: { isStored: false, stoppedByRecovery: null, data }, record });
  return { action: decision.action === 'wait' ? decision.phase : decision.action, reason: decision.reason };
}

describe('an agent that boots', () => {
  test('forms a cluster only if the record names it, no cluster was created, and this member never started on another disk', () => {
    forMany(1_000, boot, (facts) => {
      const { action, reason } = decisionOf(facts);
      expect(reason).not.toBe('');
      expect(action === 'startExisting').toBe(facts.diskHasMember && facts.bootstrap !== null);
      if (action !== 'formNew') return;
      expect(facts.bootstrap?.createdAt).toBeUndefined();
      expect(facts.bootstrap?.members.some(({ instanceId }) => instanceId === 'i-1')).toBe(true);
      expect([null, facts.claimOnDisk]).toContain(facts.claimInRecord);
    });
  });

  test.each([
    ['after the first write of a client', false, 'formNew'],
    ['for a clone, or after a recovery', true, 'join'],
  ])('as a first member of an unfinished bootstrap, %s', (_, hasDormantItem, action) => {
    const data = { hasMember: false, hasRun: false, owner: null, claim: null, spec: null };
    const bootstrap = { members: [member('i-1')], createdAt: 'X', isUnfinished: true } as const;
    const record = { bootstrap, adoption: null, claim: null, hasDormantItem };
    const disk = { isStored: false, stoppedByRecovery: null, data };
    expect(decideBoot({ instanceId: 'i-1', disk, record }).action).toBe(action);
  });

  test.each<[Partial<Boot>, string, string]>([
    [{}, 'awaitingBootstrap', 'there is no bootstrap record yet'],
    [{ diskHasMember: true, bootstrap: { members: [] } }, 'startExisting', 'the disk holds a member'],
    [{ bootstrap: { members: [member('i-1')] } }, 'formNew', 'names i-1'],
    [{ bootstrap: { members: [member('i-2'), member('i-1')] } }, 'formNew', 'names i-1'],
    [{ bootstrap: { members: [member('i-1')], createdAt: 'X' } }, 'join', 'created at X and this disk is empty'],
    [{ bootstrap: { members: [member('i-2')] } }, 'awaitingJoin', 'does not name i-1'],
    [
      { bootstrap: { members: [member('i-1')] }, claimInRecord: 'lost' },
      'awaitingJoin',
      'was started before, on a disk that no longer exists',
    ],
    [{ bootstrap: { members: [member('i-1')] }, claimInRecord: 'c', claimOnDisk: 'c' }, 'formNew', 'names i-1'],
    [{ bootstrap: { members: [member('i-1')] }, claimOnDisk: 'c' }, 'formNew', 'names i-1'],
  ])('%j: %s', (change, action, reason) => {
    const facts = {
      instanceId: 'i-1',
      diskHasMember: false,
      claimOnDisk: null,
      claimInRecord: null,
      bootstrap: null,
      ...change,
    };
    expect(decisionOf(facts)).toEqual({ action, reason: expect.stringContaining(reason) });
  });
});

test('a member answers reads if it has a leader and its probe succeeds, also under an alarm', () => {
  const changes = [{ alarms: ['NOSPACE'] }, { leaderId: null }, { readAndWrite: { ok: false, error: 'timeout' } }];
  expect(changes.map((change) => answersReads({ ...well, ...change }))).toEqual([true, false, false]);
});
