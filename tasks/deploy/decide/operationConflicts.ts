/** Decides whether a deployment conflicts with the operation that holds the lock. Pure. */
import type { RegionChangeRecord } from '#model/record/record.ts';
import type { RotationRecord } from '#model/record/rotationRecord.ts';
import { findUnrestoredRotation } from '../../rotation/decide/rotationRecord.ts';

/** An operation that runs or has halted. */
export interface Operation {
  /** The name of its state machine. */
  readonly purpose: string;
  /** ARN of its execution. */
  readonly holder: string;
  /** By region: the members that it will leave there. Only for the groups whose capacity it changes. */
  readonly finalMembers: Readonly<Record<string, number>>;
}

export interface OperationRecords {
  readonly homeRegion: string;
  readonly rotation: RotationRecord | null;
  readonly regionChange: RegionChangeRecord | null;
}

export function findFinalMembers(purpose: string, records: OperationRecords): Operation['finalMembers'] {
  const { regionChange, homeRegion } = records;
  if (purpose === 'MultiregionMigration' && regionChange !== null && regionChange.endedAt === undefined)
    return { [regionChange.home]: regionChange.to.home, [regionChange.second]: regionChange.to.second };
  const rotation = findUnrestoredRotation(records.rotation);
  return rotation === null ? {} : { [rotation.region ?? homeRegion]: rotation.desiredCapacity };
}

/** A region's group, and the operation that may be changing it. */
export interface GroupInUse {
  readonly region: string;
  /** Its desired capacity now. */
  readonly live: number;
  /** Its desired capacity after the operation. */
  readonly members: number;
  readonly operation: Operation | null;
}

/** An operation has planned with its members. It would halt for one that joins or leaves, or restore their number. */
export function whyMembersConflict({ region, members, operation }: GroupInUse, wanted: number): string | null {
  if (operation === null || members === wanted) return null;
  return describeConflict(operation, `changes the members in ${region} from ${members} to ${wanted}`);
}

/**
 * The tasks read the groups of all regions in the settings, so they fail until all stacks agree. A cluster in one region
 * has no MultiregionMigration that could end a halted one.
 */
export function whyRegionsConflict(operation: Operation, isRunning: boolean): string | null {
  const conflicts = isRunning || operation.purpose === 'MultiregionMigration';
  return conflicts ? describeConflict(operation, 'adds or removes a region') : null;
}

/** AdoptCluster exists only with the setting `adopt`. It also holds the lock before the first phase, and after the last. */
export function whyAdoptIsNeeded(operation: Operation | null): string | null {
  return operation?.purpose === 'AdoptCluster' ? describeConflict(operation, 'removes adopt') : null;
}

function describeConflict({ purpose }: Operation, change: string): string {
  return `${purpose} holds the operation lock, and the deployment ${change}. Deploy without that change, or after the operation has ended. If it has halted, etcd-appliance status shows how to end it`;
}
