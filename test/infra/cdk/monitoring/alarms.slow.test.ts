/** Each alarm goes on and off. test/simulation/cases/schedules/alarmStories.ts does that with the agents' own values. */
import { expect, test } from '@jest/globals';
import { parseCommandLine } from '../../../../infra/cli/commands.ts';
import { inTwoRegions } from '../synthesized.ts';
import { type Minute, startAlarm, synthesizeAlarms } from './alarmBench.ts';

const alarms = synthesizeAlarms({ auth: true, clientAlarms: true });
const silence: Minute = {};
const allReport: Minute = { MemberHealthy: [1, 1, 1] };

/** The alarm, its metric, a value that is still fine, one that is not, the minutes until it starts, and other metrics. */
type Row = [id: string, metric: string, fine: Minute[string], bad: Minute[string], minutes: number, others?: Minute];
const rows: readonly Row[] = [
  ['AgentRestarting', 'AgentRestarts', 0, 1, 7],
  ['AgentRestarting', 'RecentAgentCrashes', [2, 2, 2], [0, 3], 1, { AgentRestarts: 0 }],
  ['ArchiveLate', 'ArchiveBehind', 59, 60, 1],
  ['ArchiveUnknown', 'ArchiveBehind', 0, [], 3],
  ['AuthNotEnforced', 'AuthNotEnforced', 0, [0, 1], 2],
  ['BrokenLink', 'BrokenLinks', 0, 1, 2],
  ['CertificatesNotRenewed', 'CertificateLifeLeftPercent', 50, [50, 39], 5],
  ['CertificatesNotRenewed', 'CertificateLifeLeftPercent', [], 39, 5],
  ['ClientCertificateEnds', 'ClientCertificateEnding', [], 1, 1],
  ['DatabaseNearQuota', 'DatabaseSize', 79, [1, 80], 5, { DatabaseQuota: 100 }],
  ['DataDiffers', 'DifferingMembers', 0, 1, 1],
  ['DataVolumeLow', 'DataVolumeSpare', 0, [1e9, -1], 5],
  ['DeadMember', 'DeadMembers', 0, 1, 10],
  ['DnsNotOurs', 'DnsNotOurs', 0, 1, 5],
  ['DnsUnknown', 'DnsUnknown', 0, 1, 10],
  ['FailedProposals', 'FailedProposals', 4, [2, 3], 5],
  ['FailedRequests', 'FailedRequests', 9, 10, 5, { Requests: 10 }],
  ['FailedRequests', 'FailedRequests', 99, 100, 5, { Requests: 10_000 }],
  ['FrequentElections', 'LeaderChanges', [1, 0, 0], [1, 1, 0], 4],
  ['FrequentElections', 'LockHeld', 1, 0, 4, { LeaderChanges: 1 }],
  ['InstancesMissing', 'GroupInServiceInstances', 3, 2, 10],
  ['LockHeldForHours', 'LockHeldFor', 3 * 3_600, 4 * 3_600, 1],
  ['MaintenanceOverdue', 'MaintenanceOverdue', 0, 1, 5],
  ['MemberCrashLooping', 'CrashLooping', 0, [0, 1], 2],
  ['MemberCrashLooping', 'RecentEtcdCrashes', [0, 0, 2], [0, 0, 3], 2, { CrashLooping: 0 }],
  ['MemberCrashLooping', 'RecentEtcdCrashes', [0, 1, 1], [1, 1, 1], 2, { CrashLooping: 0 }],
  ['MemberLeaving', 'Leaving', 0, [0, 1], 10],
  ['MemberMissing', 'MembersMissing', 0, 1, 10],
  ['MemberWaitingToJoin', 'WaitingToJoin', 0, [0, 1], 15],
  ['MemoryLow', 'MemoryUsed', 89, [10, 90], 3],
  ['MetricsMissing', 'MemberHealthy', [0, 0, 0], [1, 1], 10],
  ['NewMemberLate', 'LateNewMembers', 0, 1, 10],
  ['NoLeader', 'HasLeader', [0, 1], 0, 3],
  ['NoLeader', 'HasLeader', 1, [], 3],
  ['NoSpace', 'NoSpaceAlarms', 0, 1, 1],
  ['QuorumAtRisk', 'QuorumMargin', 1, 0, 3],
  ['ArchiveGaps', 'ArchiveGaps', 1, 2, 1],
  ['BootstrapUnfinished', 'BootstrapUnfinished', 0, 1, 15],
  ['RestoreTestFailed', 'RestoreTestFailed', 0, 1, 1],
  ['RestoreUntested', 'RestoreUntestedFor', 35 * 3_600, 36 * 3_600, 1],
  ['RootVolumeLow', 'RootVolumeFree', 1e9, [1e9, 5e8], 5],
  ['SurplusMembers', 'SurplusMembers', 0, 1, 30],
  ['VersionSkew', 'VersionSkew', 0, 1, 120],
  // These values are the ends of two adjacent buckets of etcd. The first has latencies below the stated limit.
  ['CommitSlow', 'CommitTime', 256, 512, 10],
  ['DiskSlow', 'FsyncTime', 128, 256, 5],
  ['PeersSlow', 'PeerRoundTripTime', 409.6, 819.2, 10],
  ['SlowRequests', 'RequestTime', 512, 1_024, 10],
];

const ofOperations = [...alarms.keys()].flatMap((id) => {
  const [end] = /(?<!RestoreTest)(Failed|TimedOut|Aborted)$/.exec(id) ?? [];
  return end === undefined ? [] : [{ id, ended: { [`Executions${end}`]: 1 } }];
});

test('every alarm has a case', () => {
  expect(new Set([...rows.map(([id]) => id), ...ofOperations.map(({ id }) => id)])).toEqual(new Set(alarms.keys()));
});

test.each(rows)('%s follows %s from %j to %j and back', (id, metric, fine, bad, minutes, others = {}) => {
  const pass = startAlarm(alarms.get(id));
  const having = (value: Minute[string]): Minute => ({ ...allReport, ...others, [metric]: value });
  expect(pass(30, having(fine))).not.toContain(true);
  expect(pass(minutes + 30, having(bad)).lastIndexOf(false) + 2).toBe(minutes);
  // The first counts the events of a sliding period, and the metric of the second exists only during the problem.
  if (id !== 'AgentRestarting' && id !== 'ClientCertificateEnds') expect(pass(150, silence)).not.toContain(false);
  expect(pass(30, having(fine)).at(-1)).toBe(false);
});

const free: Minute = { LockHeldFor: 0 };
const held: Minute = { LockHeldFor: 100 };

test.each(ofOperations)('$id stays on until the lock is free', ({ id, ended }) => {
  const pass = startAlarm(alarms.get(id));
  expect([...pass(10, free), ...pass(30, held)]).not.toContain(true);
  expect([...pass(1, { ...held, ...ended }), ...pass(30, held), ...pass(30, silence)]).not.toContain(false);
  expect(pass(10, free)).not.toContain(true);
  // An operation can also fail and free its lock.
  expect([pass(1, { ...free, ...ended }).at(-1), pass(5, free).at(-1)]).toEqual([true, false]);
});

test('a resumption ends the alarm, so that a second halt notifies again', () => {
  const pass = startAlarm(alarms.get('RollingUpgradeFailed'));
  for (const _halt of [1, 2]) {
    expect([...pass(1, { ...held, ExecutionsFailed: 1 }), ...pass(20, held)]).not.toContain(false);
    expect([...pass(1, { LockHeldFor: [100, 0] }), ...pass(20, held)]).not.toContain(true);
  }
});

test('a refused request neither starts nor ends the alarm of a halt', () => {
  const pass = startAlarm(alarms.get('RollingUpgradeFailed'));
  const refusal = { ...held, ExecutionsFailed: 1, FailStateEntered: 1 };
  expect(pass(10, refusal)).not.toContain(true);
  expect([...pass(1, { ...held, ExecutionsFailed: 1 }), ...pass(20, refusal)]).not.toContain(false);
});

test('a migration that is refused raises no alarm, also after it has measured', () => {
  const pass = startAlarm(synthesizeAlarms(inTwoRegions).get('MultiregionMigrationFailed'));
  const endsIn = (state: string) => pass(1, { ...held, ExecutionsFailed: 1, [state]: 1 });
  const endings = ['Change refused', 'Change refused after measuring', 'Change halted with the lock held'];
  expect(endings.flatMap(endsIn)).toEqual([false, false, true]);
});

test('a new stack raises no alarm, unless its metrics never arrive', () => {
  const listRaised = (minutes: number) =>
    [...alarms].flatMap(([id, alarm]) => (startAlarm(alarm)(minutes, silence).includes(true) ? id : []));
  expect(listRaised(45)).toEqual([]);
  expect(listRaised(90)).toEqual(['InstancesMissing', 'MetricsMissing']);
});

test('a new release and the return to the previous one are no repeated restarts', () => {
  const pass = startAlarm(alarms.get('AgentRestarting'));
  const deploy = () => [1, 2, 3].flatMap(() => [...pass(1, { AgentRestarts: 1 }), ...pass(1, { AgentRestarts: 0 })]);
  expect([...deploy(), ...deploy()]).not.toContain(true);
});

test('planned changes of a large cluster in two regions raise no alarm', () => {
  const regions = inTwoRegions.regions.map((region, index) => ({ ...region, members: 4 - index }));
  const large = synthesizeAlarms({ regions });
  const beforeSecondStack = startAlarm(large.get('MetricsMissing'))(45, { MemberHealthy: [0, 0, 0, 0] });
  const afterNewRelease = startAlarm(large.get('AgentRestarting'))(7, { AgentRestarts: 1 });
  const pass = startAlarm(large.get('InstancesMissing'));
  const afterMigration = pass(90, { GroupDesiredCapacity: 3, GroupInServiceInstances: 3 });
  expect([...beforeSecondStack, ...afterNewRelease, ...afterMigration]).not.toContain(true);
  expect(pass(10, { GroupDesiredCapacity: 3, GroupInServiceInstances: 2 }).at(-1)).toBe(true);
});

test("the command runbook takes each alarm's name, and prints the heading that its description names", async () => {
  for (const [id, { AlarmName = '', AlarmDescription }] of alarms)
    for (const name of [id, AlarmName]) {
      const { text = '' } = await parseCommandLine(['runbook', name, '--json']);
      expect(JSON.stringify(AlarmDescription)).toContain(`(docs/runbook.md#${JSON.parse(text).heading})`);
    }
});
