/** The operations that schedules run. Together they start every state machine. */

import { setTimeout as sleep } from 'node:timers/promises';
import { latestPatch } from '#model/versions/minors.ts';
import { besideOld } from '../../../cluster/support/adoption.ts';
import { createAlarms, fireDuringPatch, gated } from '../../../cluster/support/alarmGate.ts';
import { authorityName, pemsIn } from '../../../cluster/support/authority.ts';
import { addDismissedClient } from '../../../cluster/support/clientIdentity.ts';
import { threeTestRegions } from '../../../cluster/support/cluster.ts';
import { agentIdentity } from '../../../cluster/support/instanceFiles.ts';
import { foundLongAgo, publishImage } from '../../../cluster/support/maintenance.ts';
import { gatheredAtHome, spread } from '../../../cluster/support/regionMembers.ts';
import * as advised from './adviceStories.ts';
import * as alarmStories from './alarmStories.ts';
import * as darkStories from './darkStories.ts';
import * as old from './oldCluster.ts';
import * as redriven from './redriveStories.ts';
import * as regionStories from './regionStories.ts';
import type { Detour, Scenario, Story } from './scenario.ts';
import { largeKeysAreDeleted, undoingDeletion } from './spaceFaults.ts';
import * as stories from './stories.ts';
import * as takeover from './takeoverStories.ts';
import { volumesFail } from './volumeStories.ts';
import { patched, redeployed, year } from './year.ts';

// No operation depends on events, and their function would run for each entry of the audit trail.
const settings = { memberHealthyTimeoutSeconds: 90, events: false };
const cluster = { members: 3, etcd: latestPatch('3.5'), links: true, settings };
const actions = ['resume', 'rollBack', 'abandon'];

const refused = { failsAt: ['Check the request'] };
const abandoned = (state: string): readonly Detour[] => [
  refused,
  { failsAt: [state] },
  { input: { action: 'abandon' } },
];

const upgrade = (etcd: string, request: { to: string } & Record<string, string>, calls: number): Scenario => ({
  machine: 'RollingUpgrade',
  cluster: { ...cluster, etcd },
  request,
  actions,
  calls,
  starts: 3,
  hasDryRun: true,
  reached: (members) => members.every(({ etcd }) => etcd.version === request.to),
});

const rotation: Scenario = {
  machine: 'RotateInstances',
  cluster,
  request: { reason: 'simulation' },
  calls: 28,
  starts: 3,
  hasDryRun: true,
  reached: (members, first) => members.every(({ instanceId }) => !first.includes(instanceId)),
};

const regionChange = (members: readonly [number, number], request: object, moved: number): Scenario => ({
  machine: 'MultiregionMigration',
  cluster: { ...cluster, members, roundTripMs: 25 },
  request,
  hasDryRun: true,
  actions,
  calls: 24,
  reached: (found) =>
    found.length === 3 && found.filter(({ zone }) => zone.startsWith('eu-central-1')).length === moved,
});

const bootstrap: Scenario = { machine: 'ClusterBootstrap', cluster, request: { cluster: 'etcd' }, calls: 10 };
const returning = { ...cluster, settings: { ...settings, ...stories.returning.settings } };
const recovery: Scenario = { machine: 'RecoverCluster', cluster, request: {}, hasDryRun: true, calls: 14 };
const restoreTest: Scenario = { machine: 'TestRestore', cluster, request: {}, calls: 2 };
const comparing = { ...restoreTest, cluster: { ...cluster, settings: { ...settings, compareDataSeconds: 10 } } };

const adoption = (etcd: string): Scenario => ({
  machine: 'AdoptCluster',
  // The replacements of old instances have other addresses.
  cluster: besideOld({ ...cluster, etcd, oldMembers: 3, roundMs: 30_000, cidrs: ['127.0.0.0/8'] }),
  request: { confirm: 'etcd', ...old.unconfirmed },
  afterwards: { action: 'finish' },
  actions,
  calls: 28,
  reached: () => true,
  expected: old.expectAdopted,
});

const drill = (request: object, calls: number): Scenario => ({
  machine: 'Drill',
  cluster,
  request,
  hasDryRun: true,
  failsWithAgent: true,
  calls,
});

const operations = {
  'ClusterBootstrap/oneRegion': {
    ...bootstrap,
    detours: [{ failsAt: ['Wait until the member is healthy'], error: 'States.Timeout' }, refused],
  },
  'ClusterBootstrap/twoRegions': { ...bootstrap, cluster: { ...cluster, members: [2, 1], roundTripMs: 25 }, calls: 14 },
  'RollingUpgrade/inPlace': {
    ...upgrade('3.4.15', { to: latestPatch('3.6'), v2Keys: 'delete' }, 70),
    detours: abandoned('Back up the member'),
    starts: 12,
    // Once one member serves the v2 API, a new plan deletes the keys through it, and does not turn it on in the others.
    savesOnResume: 2,
  },
  'RollingUpgrade/replace': {
    ...upgrade(latestPatch('3.5'), { to: latestPatch('3.6'), strategy: 'replace' }, 70),
    detours: [{ failsAt: ['Choose the next instance'] }],
    discardsOnResume: true,
  },
  'RollingUpgrade/2.3': upgrade('2.3.7', { to: '3.0.17' }, 25),
  'RotateInstances/3.5': { ...rotation, detours: [refused, { failsAt: ['Add an instance'] }], calls: 38 },
  'RotateInstances/2.3': { ...rotation, cluster: { ...cluster, etcd: '2.3.8' } },
  MigrateToTls: {
    machine: 'MigrateToTls',
    cluster,
    request: { to: 'tls' },
    actions: ['abandon'],
    calls: 38,
    starts: 6,
    hasDryRun: true,
    detours: abandoned('Choose the next member'),
    reached: (members) => members.every(({ transport }) => transport === 'tls'),
  },
  RotateCertificateAuthority: {
    machine: 'RotateCertificateAuthority',
    hasDryRun: true,
    cluster: { ...cluster, settings: { ...settings, tls: true } },
    redeployed: { ...cluster, settings: { ...settings, tls: true, certificateAuthorityGeneration: 2 } },
    request: { sign: 'now', drop: 'now' },
    actions: ['rollBack', 'abandon'],
    calls: 50,
    starts: 6,
    detours: [...abandoned('Trust both authorities'), { input: {} }],
    isPlanned: true,
    // The rotation waits for a dismissed client too, but locks it out without an alarm.
    story: ({ scene }) => addDismissedClient(scene.cluster),
    reached: (members, _, { localAws }) =>
      localAws
        .regions()
        .flatMap(({ context }) =>
          members
            .filter(({ zone }) => zone.startsWith(context.region))
            .flatMap(({ instanceId }) => pemsIn(agentIdentity(context, instanceId).authorities)),
        )
        .every(({ subject }) => subject === authorityName(2)),
  },
  'MultiregionMigration/spread': {
    ...regionChange([3, 0], spread(2, 1), 1),
    detours: [{ failsAt: ['Set the timing for two regions'], error: 'RegionsTooFar' }],
    calls: 36,
  },
  'MultiregionMigration/leave': {
    ...regionChange([2, 1], gatheredAtHome(3), 0),
    detours: abandoned('Choose the next move'),
  },
  'RecoverCluster/quorum': {
    ...recovery,
    story: stories.membersAreLost(2),
    calls: 24,
    detours: [refused, { failsAt: ['Begin the recovery'], error: 'PreflightFailed' }, { failsAt: ['Choose the data'] }],
  },
  'RecoverCluster/all': { ...recovery, story: stories.membersAreLost(3), calls: 12 },
  RestoreKeys: {
    machine: 'RestoreKeys',
    cluster,
    request: { prefix: 'client/', put: true },
    story: largeKeysAreDeleted,
    detours: [
      refused,
      { input: undoingDeletion },
      { input: { key: 'client/11', to: { revision: 13 } } },
      { input: { key: 'never/written', put: true } },
    ],
    calls: 10,
  },
  TestRestore: {
    ...restoreTest,
    cluster: { ...cluster, settings: { ...settings, copyRegion: 'eu-west-3' } },
    detours: [{ failsAt: ['Restore the newest state'] }, { failsAt: ['Check the copy'] }, { input: { backup: true } }],
    calls: 15,
  },
  'AdoptCluster/3.4': {
    ...adoption('3.4.15'),
    // After its rollback, the stack has no leader (docs/adopting.md).
    isPlanned: false,
    hasDryRun: true,
    calls: 60,
    detours: [
      ...abandoned('Take the leadership'),
      ...[old.unconfirmed, { action: 'rollBack' }, old.unconfirmed].map((input) => ({ input })),
    ],
  },
  'AdoptCluster/2.3': adoption('2.3.8'),
  'RollingUpgrade/down': {
    ...upgrade(latestPatch('3.6'), { to: latestPatch('3.5') }, 45),
    detours: [{ failsAt: ['Upgrade member 1 of 3'] }, { input: { action: 'rollBack' } }],
  },
  'ClusterBootstrap/returning': { ...bootstrap, story: stories.stackReturns(returning), deployedLater: returning },
  Maintenance: {
    machine: 'Maintenance',
    cluster: patched,
    request: {},
    hasDryRun: true,
    detours: [refused],
    calls: 60,
    async story({ scene }) {
      for (const region of scene.cluster.localAws.regions()) publishImage(region);
      await foundLongAgo(scene.cluster, latestPatch('3.5'));
    },
    reached: (members, first) =>
      members.every(({ instanceId, etcd }) => !first.includes(instanceId) && etcd.version === latestPatch('3.5')),
  },
  'Maintenance/alarm': {
    machine: 'Maintenance',
    cluster: { ...patched, settings: { ...patched.settings, ...gated }, opened: createAlarms },
    request: {},
    calls: 60,
    // The first patch is taken back. The operator then starts it again.
    detours: [{ prepare: fireDuringPatch, failsAt: [] }],
    story: ({ scene }) => foundLongAgo(scene.cluster, latestPatch('3.5')),
    reached: (members) => members.every(({ etcd }) => etcd.version === latestPatch('3.5')),
  },
  'Drill/crash': { ...drill({ failure: 'crash' }, 16), detours: [refused, { failsAt: ['Begin to measure'] }] },
  'Drill/freeze': drill({ failure: 'freeze', seconds: 40 }, 16),
  'Drill/terminate': drill({ failure: 'terminate' }, 12),
} satisfies Record<string, Scenario>;

/** Sequences that lose data or stop a cluster if it heals in the obvious way. */
const safety = {
  'safety/oldDisk': { ...restoreTest, story: stories.oldDisk },
  'safety/oneFailsAtStart': { ...restoreTest, story: stories.oneFailsAtStart },
  'safety/allFailAtStart': { ...restoreTest, story: stories.allFailAtStart },
  'safety/volumesFail': {
    ...restoreTest,
    cluster: { ...cluster, settings: { ...settings, tls: true } },
    story: volumesFail,
  },
  'safety/leaderDiffers': { ...comparing, story: stories.leaderDiffers },
  'safety/allDiffer': { ...comparing, story: stories.allDiffer },
  'safety/archiveDiffers': { ...comparing, story: stories.archiveDiffers },
  'safety/capacityReturns': { ...restoreTest, story: stories.capacityReturns, hasRace: true },
  'safety/deletionFailed': { ...restoreTest, story: stories.deletionFailed, hasRace: true },
  'safety/creationFails': { ...restoreTest, story: stories.creationFails, deployedLater: stories.returning },
  'safety/shorterLog': { ...recovery, story: stories.shorterLog },
  'safety/silentMajority': { ...restoreTest, story: stories.silentMajority },
  'safety/restoreUndone': { ...restoreTest, story: stories.restoreUndone },
  'safety/foreignVotersAreDown': { ...restoreTest, story: stories.foreignVotersAreDown },
  'safety/slowLeader': { ...restoreTest, story: stories.slowLeader },
  'safety/leaderAgentHangs': { ...restoreTest, story: takeover.leaderAgentHangs },
  'safety/leadersLoseAws': { ...restoreTest, story: takeover.leadersLose('aws', 'dynamodb') },
  'safety/leadersLoseServices': { ...restoreTest, story: takeover.leadersLose('s3', 'route53') },
  'safety/awsFailsForAll': { ...restoreTest, story: takeover.awsFailsForAll },
  'safety/briefFaults': { ...restoreTest, story: takeover.briefFaults },
  'safety/successorIsSilent': { ...restoreTest, story: takeover.successorIsSilent },
  'safety/oldLeaderRemovesNewMembers': { ...adoption('2.3.8'), story: old.oldLeaderRemovesNewMembers },
  'safety/oldNamesAreOverwritten': {
    ...adoption('2.3.8'),
    story: old.oldNamesAreOverwritten,
    request: { action: 'finish' },
  },
} satisfies Record<string, Scenario>;

const shorten = (scenario: Scenario): Scenario => ({ ...scenario, detours: [], hasDryRun: false, hasInstantDns: true });

/** Long operations, without their failures and their waits for Route 53. */
const quick = {
  'quick/replace': shorten(operations['RollingUpgrade/replace']),
  'quick/tls': shorten(operations.MigrateToTls),
  'quick/authority': shorten(operations.RotateCertificateAuthority),
  'quick/maintenance': shorten(operations.Maintenance),
} satisfies Record<string, Scenario>;

const hopByReplacement = upgrade('2.3.7', { to: '3.0.17', strategy: 'replace' }, 70);
const atEachState = (scenario: Scenario, how: 'before' | 'after'): Scenario => ({
  ...restoreTest,
  cluster: scenario.cluster,
  story: redriven.stopsAtEachState(scenario, how),
});

/** `Before` and `After` stop an execution before and after the task of each state. */
const redrives = {
  'redrive/sample': { ...shorten(restoreTest), story: redriven.upgradeIsInterrupted },
  'redrive/inPlaceBefore': shorten(atEachState(operations['RollingUpgrade/inPlace'], 'before')),
  'redrive/inPlaceAfter': atEachState(operations['RollingUpgrade/2.3'], 'after'),
  'redrive/downAfter': atEachState(operations['RollingUpgrade/down'], 'after'),
  'redrive/replaceBefore': atEachState(hopByReplacement, 'before'),
  'redrive/rotationBefore': atEachState(rotation, 'before'),
  'redrive/rotationAfter': atEachState(rotation, 'after'),
  'redrive/spreadBefore': atEachState(operations['MultiregionMigration/spread'], 'before'),
  'redrive/leaveAfter': atEachState(operations['MultiregionMigration/leave'], 'after'),
  'redrive/refusedRotation': { ...restoreTest, story: redriven.rotationIsOvertaken },
  'redrive/refusedTls': redriven.withRefusedRedrive(operations.MigrateToTls, 'reconfigureMember'),
  'redrive/refusedAuthority': redriven.withRefusedRedrive(operations.RotateCertificateAuthority, 'moveAuthority'),
  'redrive/refusedRecovery': redriven.withRefusedRedrive(operations['RecoverCluster/quorum'], 'terminateMembers'),
  'redrive/refusedAdoption': redriven.withRefusedRedrive(operations['AdoptCluster/2.3'], 'changeOldGroup'),
  'redrive/refusedMaintenance': { ...restoreTest, cluster: patched, story: redriven.maintenanceIsRefused },
  'redrive/refusedOthers': { ...restoreTest, story: redriven.othersAreRefused },
} satisfies Record<string, Scenario>;
export const redriveNames = Object.keys(redrives) as readonly ScenarioName[];

const withLoss = (scenario: Scenario): Scenario => ({ ...shorten(scenario), survivesLoss: true });

/** The main jobs, which continue by themselves after they have lost an instance. */
const losses = {
  'loss/bootstrap': withLoss(bootstrap),
  'loss/inPlace': withLoss(upgrade(latestPatch('3.5'), { to: latestPatch('3.6') }, 30)),
  'loss/ladder': withLoss(operations['RollingUpgrade/inPlace']),
  'loss/replace': withLoss(operations['RollingUpgrade/replace']),
  'loss/replace2.3': withLoss(hopByReplacement),
  'loss/rotation': withLoss(rotation),
  'loss/spread': withLoss(operations['MultiregionMigration/spread']),
  'loss/leave': withLoss(operations['MultiregionMigration/leave']),
} satisfies Record<string, Scenario>;

/** Each random schedule of these has a fault of outages.ts. So `calls` is not more than an execution makes. */
const outages = {
  'outage/inPlace': shorten(upgrade(latestPatch('3.5'), { to: latestPatch('3.6') }, 26)),
  'outage/replace': { ...shorten(operations['RollingUpgrade/replace']), calls: 40 },
  'outage/withoutLearners': shorten(upgrade('3.2.32', { to: '3.3.27' }, 22)),
  'outage/rotation': { ...shorten(rotation), calls: 26 },
  'outage/spread': { ...shorten(operations['MultiregionMigration/spread']), calls: 20 },
  'outage/leave': { ...shorten(operations['MultiregionMigration/leave']), calls: 14 },
  'outage/window': { ...operations['Maintenance/alarm'], hasInstantDns: true, calls: 40 },
} satisfies Record<string, Scenario>;
export const outageNames = Object.keys(outages) as readonly ScenarioName[];

const inTwoRegions = (scenario: Scenario, members: readonly [number, number] = [2, 1]): Scenario => ({
  ...shorten(scenario),
  cluster: { ...scenario.cluster, members, roundTripMs: 25 },
});
const spreading = operations['MultiregionMigration/spread'];

/** Each random schedule of these has a fault of darkRegion.ts. The operation has to succeed after it. */
const dark = {
  'dark/idle': inTwoRegions(restoreTest),
  'dark/inPlace': inTwoRegions(outages['outage/inPlace']),
  'dark/replace': { ...inTwoRegions(outages['outage/replace']), calls: 30 },
  'dark/rotation': inTwoRegions(outages['outage/rotation']),
  'dark/spread': { ...shorten(regionChange([3, 0], spread(2, 1), 0)), calls: 20 },
} satisfies Record<string, Scenario>;
export const darkNames = Object.keys(dark) as readonly ScenarioName[];

const givenUp = {
  'givenUp/quorum': { ...inTwoRegions(restoreTest), story: darkStories.quorumIsLostInTheDark(1) },
  'givenUp/allAtHome': { ...inTwoRegions(restoreTest), story: darkStories.quorumIsLostInTheDark(2) },
  'givenUp/homeIsOnlyCutOff': { ...inTwoRegions(spreading, [2, 3]), story: darkStories.homeIsOnlyCutOff },
  'givenUp/terminating': { ...inTwoRegions(restoreTest), story: darkStories.homeInstanceIsTerminated },
  'givenUp/addedAgain': { ...inTwoRegions(spreading), story: darkStories.regionIsAddedAgain },
  'givenUp/answering': { ...inTwoRegions(restoreTest), story: darkStories.answeringRegionIsGivenUp },
  'givenUp/onlyEtcd': { ...inTwoRegions(restoreTest), story: darkStories.onlyEtcdAnswers },
  'givenUp/onlyAutoScaling': { ...inTwoRegions(restoreTest), story: darkStories.onlyAutoScalingAnswers },
  'givenUp/window': {
    ...inTwoRegions({ ...rotation, cluster: patched }),
    machine: 'Maintenance',
    request: {},
    story: darkStories.windowFollowsDarkness,
  },
} satisfies Record<string, Scenario>;
export const givenUpNames = Object.keys(givenUp) as readonly ScenarioName[];

/** The seed draws the moment of the outage. */
const drawn = {
  'drawn/darkReplacement': { ...inTwoRegions(restoreTest), story: darkStories.replacementEndsInTheDark },
} satisfies Record<string, Scenario>;

function inThreeRegions(scenario: Scenario, members: readonly [number, number, number] = [1, 1, 1]): Scenario {
  const size = members[0] + members[1] + members[2];
  const place = { members, roundTripMs: 25 };
  return {
    ...shorten(scenario),
    cluster: { ...scenario.cluster, ...place },
    ...(scenario.redeployed && { redeployed: { ...scenario.redeployed, ...place } }),
    ...(scenario.starts && { starts: (scenario.starts * size) / 3 }),
    calls: Math.floor((scenario.calls * size) / 3),
    size,
  };
}

const idle = { ...restoreTest, story: regionStories.eachOutageInTurn };

/** Their story has all outages of regionFaults.ts. */
const threeIdle = {
  'threeIdle/1+1+1': inThreeRegions(idle),
  'threeIdle/2+2+1': inThreeRegions(idle, [2, 2, 1]),
  'threeIdle/3+2+2': inThreeRegions(idle, [3, 2, 2]),
} satisfies Record<string, Scenario>;

const [, , thirdRegion] = threeTestRegions;
const thirdRegionChange = (request: object, moved: number): Scenario => ({
  machine: 'MultiregionMigration',
  cluster,
  request,
  actions,
  calls: 14,
  reached: (found) => found.length === 3 && found.filter(({ zone }) => zone.startsWith(thirdRegion)).length === moved,
});

/** Each random schedule of these has one outage of regionFaults.ts. So `calls` is not more than an execution makes. */
const three = {
  'three/inPlace': inThreeRegions(outages['outage/inPlace']),
  'three/rotation': inThreeRegions(outages['outage/rotation']),
  'three/replace': inThreeRegions(outages['outage/replace']),
  'three/authority': inThreeRegions({ ...operations.RotateCertificateAuthority, calls: 30 }),
  'three/window': inThreeRegions({ ...operations.Maintenance, calls: 40 }),
  'three/tls': inThreeRegions({ ...operations.MigrateToTls, calls: 24 }),
  'three/inPlace2+2+1': inThreeRegions({ ...outages['outage/inPlace'], calls: 20 }, [2, 2, 1]),
  'three/rotation2+2+1': inThreeRegions({ ...outages['outage/rotation'], calls: 22 }, [2, 2, 1]),
  'three/inPlace3+2+2': inThreeRegions({ ...outages['outage/inPlace'], calls: 18 }, [3, 2, 2]),
  'three/add': inThreeRegions(thirdRegionChange({ ...spread(1, 1), addRegion: thirdRegion }, 1), [2, 1, 0]),
  'three/leave': inThreeRegions(thirdRegionChange({ leaveRegion: thirdRegion, homeMembers: 2 }, 0)),
} satisfies Record<string, Scenario>;
export const regionOutageNames = Object.keys({ ...threeIdle, ...three }) as readonly ScenarioName[];

/** These run only without an outage. */
const threeOthers = {
  'threeOthers/recovery': inThreeRegions(operations['RecoverCluster/quorum']),
  'threeOthers/darkRecovery': inThreeRegions({ ...restoreTest, story: darkStories.quorumIsLostInTheDark(1) }),
  'threeOthers/lostSurvivors': inThreeRegions({ ...restoreTest, story: darkStories.survivorsAreLostBeforeHomeReturns }),
  'threeOthers/drill': inThreeRegions(operations['Drill/terminate']),
  'threeOthers/capacity': inThreeRegions({ ...restoreTest, story: regionStories.capacityReturnsEverywhere }),
} satisfies Record<string, Scenario>;
export const threeRegionOperationNames = Object.entries({ ...three, ...threeOthers })
  .filter(([, { size }]) => size === 3)
  .map(([name]) => name as ScenarioName);

const minimal = { ...cluster, settings: { ...settings, cloudWatch: 'minimal' } };
const reduced = { ...cluster, settings: { ...settings, cloudWatch: 'reduced' } };

/** Problems and planned waits that last long enough for alarms. */
const alarms = {
  'alarms/allInstancesHang': { ...restoreTest, cluster: minimal, story: alarmStories.allInstancesHang },
  'alarms/quorumAndTableFail': { ...restoreTest, cluster: minimal, story: alarmStories.quorumAndTableFail },
  'alarms/tableFails': { ...restoreTest, cluster: reduced, story: alarmStories.tableFails },
  'alarms/archiverHangs': {
    ...restoreTest,
    cluster: { ...cluster, etcd: '3.2.32' },
    story: alarmStories.archiverHangs,
  },
  'alarms/upgradeIsStopped': {
    ...restoreTest,
    cluster: reduced,
    story: alarmStories.upgradeIsStopped,
    hasInstantDns: true,
  },
  'alarms/newStackWaits': { ...adoption('2.3.8'), story: () => sleep(300_000), isPlanned: true },
} satisfies Record<string, Scenario>;
export const alarmNames = Object.keys(alarms) as readonly ScenarioName[];

const gatedAt = (etcd: string, story: Story): Scenario => ({
  // Its plan requires a healthy cluster.
  machine: 'RotateInstances',
  request: { reason: 'simulation', dryRun: true },
  calls: 2,
  cluster: { ...cluster, etcd, settings: { ...settings, ...gated }, opened: createAlarms },
  hasInstantDns: true,
  story,
});

/** Halts whose way out is not the obvious one. */
const advice = {
  'advice/lastOldMemberIsStopped': gatedAt(
    latestPatch('3.5'),
    advised.lastOldMemberIsStopped(latestPatch('3.5'), latestPatch('3.6'), 'RollingUpgrade'),
  ),
  'advice/onlyRestoreIsLeft': gatedAt(
    '3.4.15',
    advised.lastOldMemberIsStopped('3.4.15', latestPatch('3.5'), 'RecoverCluster'),
  ),
  'advice/rollbackHalts': gatedAt('2.3.7', advised.rollbackFromThreeZeroHalts),
  'advice/secondCrashes': gatedAt('2.3.7', advised.threeZeroCrashes('2 of 3', '2.3.7')),
  'advice/lastCrashes': gatedAt('2.3.7', advised.threeZeroCrashes('3 of 3', '3.0.17')),
  'advice/unbalanced': gatedAt('3.5.31', advised.zonesAreUnbalanced),
  'advice/rotation': gatedAt('3.5.31', advised.rotationIsStopped),
  'advice/abandoned': gatedAt('2.3.7', advised.mixedClusterIsAbandoned),
} satisfies Record<string, Scenario>;
export const adviceNames = Object.keys(advice) as readonly ScenarioName[];

/** A scenario with a transcript. */
export type RecordedName = keyof typeof operations | keyof typeof safety | keyof typeof quick;
export type ScenarioName =
  | RecordedName
  | keyof typeof redrives
  | keyof typeof losses
  | keyof typeof outages
  | keyof typeof dark
  | keyof typeof givenUp
  | keyof typeof drawn
  | keyof typeof threeIdle
  | keyof typeof three
  | keyof typeof threeOthers
  | keyof typeof alarms
  | keyof typeof advice
  | 'year';
export const scenarios: Readonly<Record<ScenarioName, Scenario>> = {
  ...operations,
  ...safety,
  ...quick,
  ...redrives,
  ...losses,
  ...outages,
  ...dark,
  ...givenUp,
  ...drawn,
  ...threeIdle,
  ...three,
  ...threeOthers,
  ...alarms,
  ...advice,
  year: { ...restoreTest, cluster: patched, story: year, deployedLater: redeployed },
};
export const operationNames = Object.keys(operations) as readonly RecordedName[];
export const safetyNames = Object.keys(safety) as readonly RecordedName[];
export const quickNames = Object.keys(quick) as readonly RecordedName[];
