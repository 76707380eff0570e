/** What a seed draws: an operation or none, and the deployments that meet it. */
import { latestPatch } from '#model/versions/minors.ts';
import type { GivenSettings } from '../../../../infra/cdk/settings/settings.ts';
import { updateBehaviours } from '../../../../infra/cdk/settings/updateBehaviours.ts';
import { type TestClusterOptions, testRegions } from '../../../cluster/support/cluster.ts';
import { spread } from '../../../cluster/support/regionMembers.ts';
import { type Random, seeded } from '../../machinery/random.ts';

export type SettingName = keyof GivenSettings;
export type Change = Readonly<Partial<Record<SettingName, unknown>>>;
/** In the home region, and in the second one if there is one. */
export type Members = readonly number[];

export interface Operation {
  readonly machine: 'RollingUpgrade' | 'RotateInstances' | 'MultiregionMigration';
  readonly request: object;
  /** Its state at the deployments. `beforeRollback`: it starts between the first one's failure and its rollback. */
  readonly state: 'running' | 'halted' | 'ended' | 'beforeRollback';
  /** From when it has the lock to its halt, or to the first deployment. */
  readonly afterSeconds: number;
  /** The target of a migration. */
  readonly members?: Members;
}

export interface Deployment {
  readonly change: Change;
  /** The stack that fails, and is rolled back. Absent: none. */
  readonly failsIn?: string;
  /** Before its rollback, and before the next deployment. */
  readonly pauseSeconds: number;
}

export interface Plan {
  readonly seed: number;
  readonly operation?: Operation;
  readonly deployments: readonly Deployment[];
}

export const [firstRelease, nextRelease] = [latestPatch('3.5'), latestPatch('3.6')];
export const [homeStack, secondStack] = ['etcd-etcd', `etcd-etcd-${testRegions[1]}`];

export const upgrade = { machine: 'RollingUpgrade', request: { to: nextRelease } } as const;
export const rotation = { machine: 'RotateInstances', request: { reason: 'simulation' } } as const;
export const migrateTo = (home: number, second: number) =>
  ({ machine: 'MultiregionMigration', request: spread(home, second), members: [home, second] }) as const;

export function toSetting(members: Members): Change {
  if (members.length === 1) return { members: members[0] };
  return { regions: testRegions.map((region, index) => ({ region, members: members[index] })) };
}

/** Returns undefined if the change has neither `members` nor `regions`. */
export function findMembers({ members, regions }: Change): Members | undefined {
  if (members !== undefined) return [Number(members)];
  return (regions as readonly { members: number }[] | undefined)?.map((region) => region.members);
}

export function buildCluster({ operation }: Plan, settings: Change = {}): TestClusterOptions {
  const layout = operation?.members ? ({ members: [3, 0], roundTripMs: 25 } as const) : { members: 3 };
  return { ...layout, etcd: firstRelease, tls: true, settings: { events: false, ...settings } };
}

/** None is meant to restrict a client. The model of etcd has no users, and the local CloudFormation replaces nothing. */
const newValues: Change = {
  recordTtlSeconds: 3,
  clientCidrs: ['10.99.0.0/16'],
  loadBalancer: true,
  minimumHistoryMinutes: 30,
  defragmentAbovePercent: 70,
  compareDataSeconds: 120,
  restoreDays: 3,
  backupDays: 60,
  certificateDays: 14,
  maintenanceWindow: 'sun 03:00-05:00',
  runbookUrl: 'https://example.com/runbook',
  memberHealthyTimeoutSeconds: 600,
  cloudWatch: 'reduced',
  clientAlarms: true,
  recoveryMemoryMiB: 2048,

  quotaMiB: 1024,
  compactionHours: 1,
  advertiseNames: false,
  tuneMemory: false,
  maxRequestBytes: 2_000_000,
  maxTxnOps: 256,
  watchProgressSeconds: 5,
  logLevel: 'warn',
  etcdFlags: { 'grpc-keepalive-min-time': '2s' },
  metricsCidrs: ['10.98.0.0/16'],

  etcdVersion: nextRelease,
  instanceType: 'm6i.large',
  dataVolumeGiB: 30,
  volumeIops: 4000,
  tags: { team: 'storage' },
  certificateAuthorityGeneration: 2,

  hostedZone: { name: 'company.internal' },
  tls: false,
  architecture: 'arm64',
  zones: 2,
};

export const listNames = (change: Change): readonly SettingName[] => Object.keys(change) as SettingName[];
export const isDeclaredRefused = (name: SettingName): boolean => updateBehaviours[name].effect === 'refused';

export function drawPlan(seed: number): Plan {
  const random = seeded(seed);
  const operation = drawOperation(seed, random);
  const layouts = operation?.members ? [operation.members, operation.members, [5, 0]] : [[5]];
  const unused = new Set(listNames(newValues));

  /** The synthesis refuses these: a load balancer in two regions, and an instance type of another architecture. */
  function isContradictory(name: SettingName): boolean {
    if (name === 'loadBalancer') return operation?.members !== undefined;
    return name === 'architecture' && !unused.has('instanceType');
  }
  function drawSetting(isRefused: boolean): Change {
    const name = random.pick([...unused].filter((one) => isDeclaredRefused(one) === isRefused));
    if (isContradictory(name)) return drawSetting(isRefused);
    unused.delete(name);
    return { [name]: newValues[name] };
  }
  function drawDeployment(): Deployment {
    const change = {
      ...drawSetting(false),
      ...drawSetting(random.chance(0.2)),
      ...(random.chance(0.35) && toSetting(random.pick(layouts))),
    };
    return { change, ...(random.chance(0.5) && { failsIn: homeStack }), pauseSeconds: random.pick([1, 10, 40]) };
  }
  return { seed, ...(operation && { operation }), deployments: Array.from({ length: 3 }, drawDeployment) };
}

/** Any four seeds in a row have an idle cluster and each operation. */
function drawOperation(seed: number, random: Random): Operation | undefined {
  const byStrategy = { ...upgrade, request: { ...upgrade.request, strategy: random.pick(['inPlace', 'replace']) } };
  const kind = [undefined, byStrategy, rotation, random.pick([migrateTo(2, 1), migrateTo(4, 1)])][seed % 4];
  const state = random.pick(['running', 'running', 'halted', 'ended'] as const);
  return kind && { ...kind, state, afterSeconds: 1 + random.below(15) };
}
