/** The operations that schedules run. Together they start every state machine. */
import { authorityName, pemsIn } from '../../cluster/authority.ts';
import { agentIdentity } from '../../cluster/instanceFiles.ts';
import { spread } from '../../cluster/regionMembers.ts';
import type { Scenario } from './scenario.ts';
import * as stories from './stories.ts';

const settings = { memberHealthyTimeoutSeconds: 90 };
const cluster = { members: 3, etcd: '3.5.36', links: true, settings };
const withoutLearners = { ...cluster, etcd: '2.3.8' };
const actions = ['resume', 'rollBack', 'abandon'];

const upgrade = (to: string, strategy = 'inPlace'): Scenario => ({
  ...{ machine: 'RollingUpgrade', cluster, request: { to, strategy }, actions },
  calls: strategy === 'inPlace' ? 25 : 45,
  reached: (members) => members.every(({ etcd }) => etcd.version === to),
});

const rotation: Scenario = {
  ...{ machine: 'RotateInstances', cluster, request: { reason: 'simulation' }, calls: 28 },
  reached: (members, first) => members.every(({ instanceId }) => !first.includes(instanceId)),
};

const recovery: Scenario = { machine: 'RecoverCluster', cluster, request: {}, calls: 14 };
const restoreTest: Scenario = { machine: 'TestRestore', cluster, request: {}, calls: 2 };
const comparing = { ...restoreTest, cluster: { ...cluster, settings: { ...settings, compareDataSeconds: 10 } } };

const operations = {
  ClusterBootstrap: { machine: 'ClusterBootstrap', cluster, request: { cluster: 'etcd' }, calls: 10 },
  'RollingUpgrade/inPlace': upgrade('3.6.17'),
  'RollingUpgrade/replace': upgrade('3.6.17', 'replace'),
  'RollingUpgrade/2.3': { ...upgrade('3.0.17'), cluster: withoutLearners },
  'RotateInstances/3.5': rotation,
  'RotateInstances/2.3': { ...rotation, cluster: withoutLearners },
  MigrateToTls: {
    ...{ machine: 'MigrateToTls', cluster, request: { to: 'tls' }, actions: ['abandon'], calls: 23 },
    reached: (members) => members.every(({ transport }) => transport === 'tls'),
  },
  RotateCertificateAuthority: {
    machine: 'RotateCertificateAuthority',
    cluster: { ...cluster, settings: { ...settings, tls: true } },
    redeployed: { ...cluster, settings: { ...settings, tls: true, certificateAuthorityGeneration: 2 } },
    ...{ request: { sign: 'now', drop: 'now' }, actions: ['rollBack', 'abandon'], calls: 29 },
    reached: (members, _, deployed) =>
      members
        .flatMap(({ instanceId }) => pemsIn(agentIdentity(deployed, instanceId).authorities))
        .every(({ subject }) => subject === authorityName(2)),
  },
  MultiregionMigration: {
    ...{ machine: 'MultiregionMigration', request: spread(2, 1), actions, calls: 24 },
    cluster: { ...cluster, members: [3, 0], roundTripMs: 25 },
    reached: (members) => members.filter(({ zone }) => zone.startsWith('eu-central-1')).length === 1,
  },
  'RecoverCluster/quorum': { ...recovery, story: stories.membersAreLost(2) },
  'RecoverCluster/all': { ...recovery, story: stories.membersAreLost(3), calls: 12 },
  RestoreKeys: { machine: 'RestoreKeys', cluster, request: { prefix: 'client/', put: true }, calls: 3 },
  TestRestore: restoreTest,
} satisfies Record<string, Scenario>;

/** Sequences that lose data or stop a cluster if it heals in the obvious way. */
const safety = {
  'safety/oldDisk': { ...restoreTest, story: stories.oldDisk },
  'safety/oneFailsAtStart': { ...restoreTest, story: stories.oneFailsAtStart },
  'safety/allFailAtStart': { ...restoreTest, story: stories.allFailAtStart },
  'safety/leaderDiffers': { ...comparing, story: stories.leaderDiffers },
  'safety/allDiffer': { ...comparing, story: stories.allDiffer },
  'safety/capacityReturns': { ...restoreTest, story: stories.capacityReturns },
  'safety/deletionFailed': { ...restoreTest, story: stories.deletionFailed },
  'safety/creationFails': { ...restoreTest, story: stories.creationFails },
  'safety/shorterLog': { ...recovery, story: stories.shorterLog },
  'safety/silentMajority': { ...restoreTest, story: stories.silentMajority },
  'safety/restoreUndone': { ...restoreTest, story: stories.restoreUndone },
  'safety/foreignVotersAreDown': { ...restoreTest, story: stories.foreignVotersAreDown },
  'safety/slowLeader': { ...restoreTest, story: stories.slowLeader },
} satisfies Record<string, Scenario>;

export type ScenarioName = keyof typeof operations | keyof typeof safety;
export const scenarios: Readonly<Record<ScenarioName, Scenario>> = { ...operations, ...safety };
export const operationNames = Object.keys(operations) as readonly ScenarioName[];
export const safetyNames = Object.keys(safety) as readonly ScenarioName[];
