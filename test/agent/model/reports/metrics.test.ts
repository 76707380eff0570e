import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  type ClusterMetricFacts,
  clusterMetrics,
  clusterValues,
  type MemberFacts,
  memberMetrics,
  memberValues,
  metricPeriodSeconds,
  metricRecord,
  parseQuotaBytes,
  untilNextRecordMs,
} from '#model/reports/metrics.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { forAll } from '../../../forAll.ts';
import { knownMember } from '../members.ts';

const well: MemberFacts = {
  healthy: true,
  phase: 'running',
  isLeader: false,
  leaderId: 'a',
  database: null,
  leaderChanges: 0,
  agentRestarts: 0,
  etcdCrashes: 0,
  certificateSecondsLeft: null,
  latency: null,
};

const member = (number: number, more: Partial<KnownMember> = {}) =>
  knownMember(`i-0000000${number}`, { id: `${number}`, ...more });

const three: ClusterMetricFacts = {
  members: [member(1), member(2), member(3)],
  wanted: 3,
  versions: ['3.5.36', '3.5.36', '3.5.36'],
  findings: [],
  alarms: [],
  dns: 'inSync',
  differing: 0,
  archiveBehindMs: 1_800,
  testedAt: '2026-01-01T00:00:00Z',
  lock: 'never taken',
  nowMs: Date.parse('2026-01-01T01:00:00Z'),
};

describe('a member', () => {
  test('that is healthy', () => {
    expect(memberValues(well)).toEqual({
      MemberHealthy: 1,
      IsLeader: 0,
      HasLeader: 1,
      CrashLooping: 0,
      WaitingToJoin: 0,
      Leaving: 0,
      LeaderChanges: 0,
      AgentRestarts: 0,
      EtcdCrashes: 0,
    });
  });

  test.each([
    ['crashLooping', 'CrashLooping'],
    ['awaitingJoin', 'WaitingToJoin'],
    ['joining', 'WaitingToJoin'],
    ['leaving', 'Leaving'],
  ] as const)('whose agent is %s', (phase, metric) => {
    const values = memberValues({ ...well, phase });
    const phases = ['CrashLooping', 'WaitingToJoin', 'Leaving'] as const;
    expect(phases.filter((name) => values[name] === 1)).toEqual([metric]);
  });

  test('has its latencies and the remaining life of its certificate', () => {
    const latency = { fsyncMs: 4, commitMs: 8, roundTripMs: 16 };
    const values = { FsyncTime: 4, CommitTime: 8, PeerRoundTripTime: 16, CertificateLifeLeft: 0 };
    expect(memberValues({ ...well, latency, certificateSecondsLeft: 0 })).toMatchObject(values);
  });

  test('has no size in use if etcd does not report it', () => {
    const database = { bytes: 20_480, inUseBytes: null, quotaBytes: 2_147_483_648 };
    const values = memberValues({ ...well, leaderId: null, database });
    expect(values).toMatchObject({ HasLeader: 0, DatabaseSize: 20_480, DatabaseQuota: 2_147_483_648 });
    expect(values).not.toHaveProperty('DatabaseSizeInUse');
    expect(memberValues({ ...well, database: { ...database, inUseBytes: 1 } })).toHaveProperty('DatabaseSizeInUse', 1);
  });
});

describe('a cluster', () => {
  test('that is healthy', () => {
    expect(clusterValues(three)).toEqual({
      MembersWanted: 3,
      Voters: 3,
      HealthyVoters: 3,
      Learners: 0,
      QuorumMargin: 1,
      BrokenLinks: 0,
      MembersMissing: 0,
      DeadMembers: 0,
      LateNewMembers: 0,
      TooFewMembers: 0,
      SurplusMembers: 0,
      NoSpaceAlarms: 0,
      CorruptAlarms: 0,
      DifferingMembers: 0,
      VersionSkew: 0,
      DnsNotOurs: 0,
      DnsUnknown: 0,
      ArchiveBehind: 2,
      RestoreUntestedFor: 3_600,
      LockHeld: 0,
      LockHeldFor: 0,
    });
  });

  const down = (wanted: number, silent: number) => {
    const members = Array.from({ length: wanted }, (_, index) => member(index + 1, { healthy: index >= silent }));
    return { wanted, members };
  };
  const withClosed = (...directions: readonly string[]) => {
    const listPorts = (from: number) =>
      [1, 2, 3].map((to) => [member(to).id, directions.includes(`${from}${to}`) ? 'closed' : 'open'] as const);
    return { members: [1, 2, 3].map((from) => member(from, { peerPorts: Object.fromEntries(listPorts(from)) })) };
  };
  const fourth = (more: Partial<KnownMember>) => ({ members: [...(three.members ?? []), member(4, more)] });
  const freed = { cluster: 'etcd', item: 'lock', token: 3 } as const;
  const takenAt = '2026-01-01T00:58:30Z';
  test.each<[string, Partial<ClusterMetricFacts>, object]>([
    ['with one of three down', down(3, 1), { Voters: 3, HealthyVoters: 2, QuorumMargin: 0, MembersMissing: 1 }],
    ['with a link that is closed in one direction', withClosed('23'), { QuorumMargin: 1, BrokenLinks: 1 }],
    ['with a link that is cut', withClosed('23', '32'), { HealthyVoters: 3, QuorumMargin: 0, BrokenLinks: 2 }],
    ['with two of five down', down(5, 2), { HealthyVoters: 3, QuorumMargin: 0, MembersMissing: 2 }],
    ['with an unstarted voter', fourth({ name: '', healthy: false }), { Voters: 4, HealthyVoters: 3, QuorumMargin: 0 }],
    ['with a learner, which does not count', fourth({ isLearner: true }), { Voters: 3, Learners: 1, QuorumMargin: 1 }],
    ['with a foreign member in place of its own', { ...fourth({ foreign: true }), wanted: 4 }, { MembersMissing: 1 }],
    ['with one member that answers', { versions: ['3.5.36'] }, { VersionSkew: 0 }],
    ['with a corrupt member before any comparison', { alarms: ['CORRUPT'], differing: null }, { DifferingMembers: 1 }],
    ['with equal data and unknown alarms', { alarms: null }, { DifferingMembers: 0 }],
    [
      'whose lock was taken by a faster clock',
      { lock: { ...freed, holder: 'arn:x', takenAt }, nowMs: 0 },
      { LockHeldFor: 0 },
    ],
    ['with a voter that answers before it has a name', fourth({ name: '' }), { Voters: 4, HealthyVoters: 3 }],
    ['with members of two versions', { versions: ['3.5.36', '3.4.15', '3.5.36'] }, { VersionSkew: 1 }],
    ['with alarms', { alarms: ['NOSPACE', 'CORRUPT', 'NOSPACE'] }, { NoSpaceAlarms: 2, CorruptAlarms: 1 }],
    ['with a member that etcd calls corrupt', { alarms: ['CORRUPT'] }, { DifferingMembers: 1 }],
    ['with members whose data differs', { differing: 2, alarms: null }, { DifferingMembers: 2 }],
    ['whose DNS names belong to another owner', { dns: 'notOurs' }, { DnsNotOurs: 1, DnsUnknown: 0 }],
    ['whose DNS cannot be read', { dns: 'unknown' }, { DnsNotOurs: 0, DnsUnknown: 1 }],
    ['whose lock is held', { lock: { ...freed, holder: 'arn:x', takenAt } }, { LockHeld: 1, LockHeldFor: 90 }],
    [
      'whose lock a drill has left',
      { lock: { ...freed, holder: 'arn:x', takenAt, isDrill: true, leaseUntilMs: 0 } },
      { LockHeld: 0, LockHeldFor: 0 },
    ],
    ['whose lock was freed', { lock: freed }, { LockHeld: 0, LockHeldFor: 0 }],
  ])('%s', (_, facts, values) => expect(clusterValues({ ...three, ...facts })).toMatchObject(values));

  test('counts a dead member once, even if a second finding says that it cannot be removed', () => {
    const findings: ClusterMetricFacts['findings'] = [
      { kind: 'deadMember', text: 'reworded', memberId: 'a' },
      { kind: 'deadMember', text: 'reworded again', memberId: 'a' },
      { kind: 'deadMember', text: 'reworded', memberId: 'c' },
      { kind: 'memberMissing', text: '1 of 3 members' },
    ];
    const values = { DeadMembers: 2, TooFewMembers: 1, SurplusMembers: 0, LateNewMembers: 0 };
    expect(clusterValues({ ...three, findings })).toMatchObject(values);
  });

  test('omits the age of a lock without a time', () => {
    const values = clusterValues({ ...three, lock: { ...freed, holder: 'arn:x' } });
    expect([values.LockHeld, values.LockHeldFor]).toEqual([1, undefined]);
  });

  test('omits unknown values', () => {
    const unknown = {
      findings: null,
      alarms: null,
      dns: null,
      differing: null,
      archiveBehindMs: null,
      testedAt: null,
      lock: null,
      versions: [],
    };
    const values = Object.keys(clusterValues({ ...three, ...unknown }));
    expect(values.join()).toBe('MembersWanted,Voters,HealthyVoters,Learners,QuorumMargin,BrokenLinks,MembersMissing');
  });
});

describe('a record', () => {
  const place = { cluster: 'etcd', member: 'i-00000001', atMs: 1_767_225_600_000 };
  test('of a member counts for the member and for the cluster', () => {
    expect(metricRecord({ MemberHealthy: 1, DatabaseSize: 5 }, place)).toEqual({
      _aws: {
        Timestamp: 1_767_225_600_000,
        CloudWatchMetrics: [
          {
            Namespace: 'EtcdAppliance',
            Dimensions: [['Cluster', 'Member'], ['Cluster']],
            Metrics: [
              { Name: 'MemberHealthy', Unit: 'Count' },
              { Name: 'DatabaseSize', Unit: 'Bytes' },
            ],
          },
        ],
      },
      Cluster: 'etcd',
      Member: 'i-00000001',
      MemberHealthy: 1,
      DatabaseSize: 5,
    });
  });

  test('of the cluster names no member', () => {
    const record = metricRecord({ LockHeldFor: 5 }, { ...place, member: null });
    expect(record).not.toHaveProperty('Member');
    expect(JSON.stringify(record)).toContain(
      '"Dimensions":[["Cluster"]],"Metrics":[{"Name":"LockHeldFor","Unit":"Seconds"}]',
    );
  });

  test('keeps AWS’s limit of 100 metrics, without a name for both a member and the cluster', () => {
    const names = [...Object.keys(memberMetrics), ...Object.keys(clusterMetrics)];
    expect(new Set(names).size).toBe(names.length);
    expect(names.length).toBeLessThanOrEqual(100);
  });
});

test.each([
  [[], 2 * 1024 ** 3],
  [['--name=i-1', '--quota-backend-bytes=0'], 2 * 1024 ** 3],
  [['--quota-backend-bytes=8589934592', '--name=i-1'], 8_589_934_592],
  [['--quota-backend-bytes=1', '--quota-backend-bytes=4096'], 4096],
  [['--quota-backend-bytes=1'], 1],
])('the quota of an etcd started with %j is %d', (args, bytes) => expect(parseQuotaBytes(args)).toBe(bytes));

test('records are published in the middle of each minute', () => {
  forAll(fc.integer({ min: 0, max: 2 ** 42 }), (nowMs) => {
    const periodMs = metricPeriodSeconds * 1000;
    const waitMs = untilNextRecordMs(nowMs);
    expect(waitMs).toBeGreaterThan(0);
    expect(waitMs).toBeLessThanOrEqual(periodMs);
    expect((nowMs + waitMs) % periodMs).toBe(periodMs / 2);
  });
});

test('records are written at second 30 of each minute', () => {
  expect([0, 29_999, 30_000, 100_000].map(untilNextRecordMs)).toEqual([30_000, 1, 60_000, 50_000]);
});
