/** Tasks of MultiregionMigration. ClusterBootstrap uses those that measure round trips. */
import type { RaftTiming } from '#model/process/timing.ts';
import type { MeasuredRoundTrips } from '../../agent/protocol.ts';
import { commandAccess, lockAccess, type Permissions } from '../shared/permissions.ts';
import type { AgentTask, LockHolder, RedriveInput } from '../shared/tasks.ts';

export interface RegionTasks {
  /** Chooses one instance in each region, and the addresses that it measures. */
  chooseMeasuringInstances: { input: Record<never, never>; output: { instances: readonly MeasuringInstance[] } };
  measureRoundTrips: { input: MeasureTaskInput; output: { commandId: string } };
  /** Used by ClusterBootstrap, before any member has started. `found` has the ids of its instances. */
  recordTiming: {
    input: { execution: string; measured: readonly MeasuredRoundTrips[]; found?: readonly string[] };
    output: Timing;
  };
  checkRegionChange: { input: { request: unknown }; output: CheckedRegionChange };
  checkRegionRedrive: { input: RedriveInput<CheckedRegionChange>; output: CheckedRegionChange };
  planRegionChange: { input: { execution: string; request: CheckedRegionChange }; output: RegionChangePlan };
  beginRegionChange: {
    input: LockHolder & { request: CheckedRegionChange; plan: RegionChangePlan };
    output: { beganAt: string };
  };
  enableRegion: { input: LockHolder; output: { desiredCapacity: number } };
  /** Used under the lock. Members restart one by one. */
  changeTiming: { input: ChangeTimingInput; output: Timing };
  awaitTiming: AgentTask<{ member: string; timing: Timing }>;
  allowJoining: { input: LockHolder; output: { open: true } };
  /** `number`: as `numberMove`. */
  chooseMove: { input: LockHolder; output: NextMove & { number: number } };
  addMember: { input: LockHolder & { move: NextMove }; output: { desiredCapacity: number } };
  removeMember: { input: LockHolder & { move: NextMove }; output: { instance: string } };
  disableRegion: { input: LockHolder; output: { members: RegionMembers } };
  finishRegionChange: { input: LockHolder & { steps: readonly string[] }; output: RegionChangeReport };
  abandonRegionChange: { input: LockHolder; output: RegionChangeReport };
}

export interface MeasuringInstance {
  readonly instanceId: string;
  /** Private addresses of the instances in the other region. */
  readonly addresses: readonly string[];
}

export interface MeasureTaskInput {
  execution: string;
  instance: MeasuringInstance;
  taskToken: string;
  redrives?: number;
}

export interface Timing extends RaftTiming {
  /** The longest measured round trip, in milliseconds. */
  readonly roundTripMs: number;
  /** Members that restart for the new timing. */
  readonly members: readonly string[];
}

export interface CheckedRegionChange {
  readonly action: 'add' | 'leave' | 'resume' | 'rollBack' | 'abandon';
  /** Region to add or to leave. Empty if it is in the record. */
  readonly region: string;
  readonly homeMembers: number;
  readonly secondMembers: number;
  readonly dryRun: boolean;
  readonly maxRoundTripMs: number;
}

/** The plan, which is the output of a dry run. */
export interface RegionChangePlan {
  readonly cluster: string;
  readonly action: CheckedRegionChange['action'];
  /** Region names. */
  readonly home: string;
  readonly second: string;
  readonly from: RegionMembers;
  readonly to: RegionMembers;
  /** Whether the second region will have members. It is then enabled first, and the round trips are measured. */
  readonly enables: boolean;
  readonly maxRoundTripMs: number;
  /** One sentence for each step. */
  readonly steps: readonly string[];
  /** Consequences of losing a region, in sentences. */
  readonly losses: readonly string[];
}

/** Numbers of members. */
export interface RegionMembers {
  readonly home: number;
  /** In the second region. 0 if the cluster is in one region. */
  readonly second: number;
}

export interface ChangeTimingInput extends LockHolder {
  /** Empty for a single region, which uses etcd's default timing. */
  measured: readonly MeasuredRoundTrips[];
  maxRoundTripMs: number;
}

export interface NextMove {
  readonly step: 'add' | 'remove' | 'leaves' | 'done';
  readonly region: string;
  /** Member to remove, for `remove` and `leaves`. Empty otherwise. */
  readonly old: string;
  /** Instance id of a member that stays. */
  readonly observer: string;
  /** Members before the move. */
  readonly known: readonly string[];
  /** Distinguishes the moves of one execution. */
  readonly label: string;
}

export interface RegionChangeReport {
  readonly cluster: string;
  readonly home: string;
  readonly second: string;
  readonly from: RegionMembers;
  readonly to: RegionMembers;
  /** ISO 8601 */
  readonly beganAt: string;
  /** ISO 8601 */
  readonly endedAt: string;
  readonly abandoned: boolean;
  /** The planned steps that were done. Empty if the change was abandoned. */
  readonly done: readonly string[];
  /** Steps that are left to the operator. */
  readonly next: readonly string[];
  /** Absent if there are none. */
  readonly warnings?: readonly string[];
}

export const regionTasks: Permissions<RegionTasks> = {
  chooseMeasuringInstances: ['describeGroup', 'describeInstances'],
  measureRoundTrips: ['sendCommand', 'describeGroup', 'describeInstances'],
  recordTiming: ['readRecord', 'writeRecord', 'describeGroup', 'describeInstances'],
  checkRegionChange: [],
  checkRegionRedrive: ['readRecord'],
  planRegionChange: [
    'readClientCertificates',
    'readRecord',
    'describeGroup',
    'describeInstances',
    'describeNetworks',
    'describeRegionChanges',
    'sendCommand',
  ],
  beginRegionChange: [...lockAccess, 'describeGroup', 'sendCommand'],
  enableRegion: [...lockAccess, 'describeGroup', 'setCapacity'],
  changeTiming: [...lockAccess, 'describeInstances', 'describeGroup', 'sendCommand'],
  awaitTiming: commandAccess,
  allowJoining: lockAccess,
  chooseMove: [...lockAccess, 'describeGroup', 'sendCommand', 'setCapacity'],
  addMember: [...lockAccess, 'describeGroup', 'setCapacity'],
  removeMember: [...lockAccess, 'describeInstances', 'describeGroup', 'terminateInstances'],
  disableRegion: [...lockAccess, 'describeGroup', 'sendCommand', 'terminateInstances'],
  finishRegionChange: [...lockAccess, 'describeGroup'],
  abandonRegionChange: [...lockAccess, 'describeGroup', 'sendCommand', 'setCapacity', 'terminateInstances'],
};
