/** Tasks of MultiregionMigration. ClusterBootstrap uses those that measure round trips. */

import type { RaftTiming } from '#model/process/timing.ts';
import type { OperationStep } from '#model/record/record.ts';
import type { MeasuredRoundTrips } from '../../agent/protocol.ts';
import { lockAccess, type Permissions, watchAccess } from '../permissions.ts';
import type { AgentTask, LockHolder, RedriveInput } from '../sharedTasks.ts';

export interface RegionTasks {
  /** Chooses one instance in each region that has some, and the addresses that it measures. */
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
  changeTiming: { input: ChangeTimingInput; output: ChangedTiming };
  awaitTiming: AgentTask<{ member: string; timing: Timing }>;
  allowJoining: { input: LockHolder; output: { open: true } };
  /** `stateInput` is the whole input of the state. */
  chooseMove: { input: LockHolder & { stateInput: Pick<MoveStep, 'plan'> }; output: MoveStep };
  addMember: {
    input: LockHolder & { move: NextMove; stateInput: MoveStep & { step: OperationStep } };
    output: MoveStep;
  };
  removeMember: { input: LockHolder & { move: NextMove }; output: { instance: string } };
  disableRegion: { input: LockHolder; output: { members: RegionMembers } };
  finishRegionChange: { input: LockHolder & { steps: readonly string[] }; output: RegionChangeReport };
  abandonRegionChange: { input: LockHolder; output: RegionChangeReport };
}

export interface MeasuringInstance {
  /** For a person, as every `summary`. */
  readonly summary: string;
  readonly instanceId: string;
  /** Private addresses of the instances in the other regions. */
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

export interface ChangedTiming extends Timing {
  readonly summary: string;
  /** One for each of `members`. */
  readonly waits: readonly { readonly summary: string; readonly member: string }[];
}

export interface CheckedRegionChange {
  readonly action: 'add' | 'leave' | 'resume' | 'rollBack' | 'abandon';
  /** Region to add or to leave. Empty if it is in the record. */
  readonly region: string;
  readonly homeMembers: number;
  readonly secondMembers: number;
  /** Leaves the region without any answer from there. */
  readonly giveUp?: true;
  readonly dryRun: boolean;
  readonly maxRoundTripMs: number;
}

/** The plan, which is the output of a dry run. */
export interface RegionChangePlan {
  readonly summary?: string;
  readonly cluster: string;
  readonly action: CheckedRegionChange['action'];
  /** Region names. */
  readonly home: string;
  readonly second: string;
  readonly from: RegionMembers;
  readonly to: RegionMembers;
  /** All regions at the end, with the remaining one. */
  readonly layout?: Layout;
  /** If it continues a halted change: the members before that one. */
  readonly origin?: RegionMembers;
  /** Whether the second region will have members. It is then enabled first, and the round trips are measured. */
  readonly enables: boolean;
  /** Present if the second region is left, and another one besides the home region has members. */
  readonly keepsTiming?: true;
  /** As in the record. */
  readonly givesUp?: true;
  /** Present if this change has measured the round trips already. It then does not measure again. */
  readonly knownRoundTripMs?: number;
  /** The election timeout at the time of the plan. */
  readonly electionTimeoutMs?: number;
  /** On AWS, without restarts that only the measurement can require. */
  readonly estimatedSeconds?: number;
  readonly maxRoundTripMs: number;
  /** One sentence for each step. */
  readonly steps: readonly string[];
  /** Consequences of losing a region, in sentences. */
  readonly losses: readonly string[];
  /** What clients must have before the change, in sentences. Present if the members end in three regions. */
  readonly clientNeeds?: readonly string[];
  readonly warnings?: readonly string[];
}

/** The regions that were not given up before, in the order of the settings. */
export type Layout = readonly { readonly region: string; readonly members: number }[];

/** Numbers of members in the two regions of a change. */
export interface RegionMembers {
  readonly home: number;
  /** In the region that the request names. */
  readonly second: number;
}

export interface ChangeTimingInput extends LockHolder {
  /** Empty if the plan knows the round trip, and for a single region, which uses etcd's default timing. */
  measured: readonly MeasuredRoundTrips[];
  maxRoundTripMs: number;
  plan: RegionChangePlan;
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

export interface NumberedMove extends NextMove {
  /** As `numberMove`. */
  readonly number: number;
}

/** The input of the states of a move. */
export interface MoveStep {
  readonly summary: string;
  readonly plan: RegionChangePlan;
  readonly move: NumberedMove;
  /** As in the lock. Null once all members have moved. */
  readonly step: OperationStep | null;
}

export interface RegionChangeReport {
  readonly summary?: string;
  readonly cluster: string;
  readonly home: string;
  readonly second: string;
  readonly from: RegionMembers;
  readonly to: RegionMembers;
  /** As in the plan. Absent if the change was abandoned. */
  readonly layout?: Layout;
  /** ISO 8601 */
  readonly beganAt: string;
  /** ISO 8601 */
  readonly endedAt: string;
  readonly abandoned: boolean;
  /** What the members run with. The round trip is 0 in one region. Absent if the change was abandoned. */
  readonly timing?: Omit<Timing, 'members'>;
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
  beginRegionChange: [...lockAccess, 'describeGroup', 'sendCommand', 'setCapacity'],
  enableRegion: [...lockAccess, 'describeGroup', 'setCapacity'],
  changeTiming: [...lockAccess, 'describeInstances', 'describeGroup', 'sendCommand'],
  awaitTiming: watchAccess,
  allowJoining: lockAccess,
  chooseMove: [...lockAccess, 'describeGroup', 'sendCommand', 'setCapacity'],
  addMember: [...lockAccess, 'describeGroup', 'setCapacity'],
  removeMember: [...lockAccess, 'describeInstances', 'describeGroup', 'terminateInstances'],
  disableRegion: [...lockAccess, 'describeGroup', 'sendCommand', 'terminateInstances'],
  finishRegionChange: [...lockAccess, 'describeGroup'],
  abandonRegionChange: [...lockAccess, 'describeGroup', 'sendCommand', 'setCapacity', 'terminateInstances'],
};
