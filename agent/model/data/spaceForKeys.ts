/**
 * Decides whether keys can be written back without stopping the writes of other clients. Pure; sizes in bytes.
 * A single member whose file reaches the quota stops all writes (etcd documentation: Maintenance, "Space quota").
 */
import type { DatabaseSize } from '../reports/metrics.ts';
import { describeOversize, judgeOversize } from './oversize.ts';
import { mebibyte, sizeText, spaceToRun } from './volumeSpace.ts';

/** Something of one member that writes fill. */
export interface Capacity {
  readonly member: string;
  readonly limit: 'quota' | 'volume';
  /** Until the limit is reached. */
  readonly freeBytes: number;
  /** Free pages of the database, which etcd fills before its file grows. */
  readonly reusableBytes: number;
  /** The part of `freeBytes` that is left to other clients. */
  readonly reservedBytes: number;
  /** Why the data is not what fills it. Absent: no other member contradicts its size. */
  readonly oversize?: string;
}

/** Keys that have to be written. */
export interface Demand {
  readonly bytes: number;
  /** Of one key with its value. */
  readonly largestBytes: number;
}

/** What a dry run shows of the member with the least space. */
export interface Space extends Pick<Capacity, 'member' | 'limit' | 'oversize'> {
  readonly neededBytes: number;
  /** Without the reserve for other clients. */
  readonly freeBytes: number;
}

export const noDemand: Demand = { bytes: 0, largestBytes: 0 };

/** etcd stores each value under its revision, with further numbers, in an element of a page. */
const bytesPerKey = 48;
/** bbolt copies the last page at each commit, and splits none with up to four values (bbolt: node.splitTwo). */
const copiedValues = 4;
/** Pages are partly empty, so a value usually takes up to the first multiple of its size, and at worst the second. */
const [usualFactor, worstFactor] = [1.3, 2];
/** Shares of the quota that are left to other clients. */
const [reservedShare, forcedShare] = [0.1, 0.02];
/** A volume holds each value in the log and in the database. */
const copiesIn = { quota: 1, volume: 2 } as const;

/** @param key with base64 */
export function withKey(demand: Demand, { key, value = '' }: { key: string; value?: string }): Demand {
  const bytes = Buffer.byteLength(key, 'base64') + Buffer.byteLength(value, 'base64') + bytesPerKey;
  return { bytes: demand.bytes + bytes, largestBytes: Math.max(demand.largestBytes, bytes) };
}

/** At most half of what is free is reserved, so that a few keys can also be restored in a nearly full cluster. */
function reserveOf(freeBytes: number, wantedBytes: number): number {
  return Math.ceil(Math.max(0, Math.min(wantedBytes, freeBytes / 2)));
}

/**
 * @param isForced the operator has accepted a smaller reserve
 * @param others the databases of the other members
 */
export function quotaCapacity(
  member: string,
  database: DatabaseSize,
  isForced: boolean,
  others: readonly DatabaseSize[] = [],
): Capacity {
  const { bytes, inUseBytes, quotaBytes } = database;
  const freeBytes = quotaBytes - bytes;
  const reservedBytes = reserveOf(freeBytes, quotaBytes * (isForced ? forcedShare : reservedShare));
  const oversize = judgeOversize(database, others);
  const cause = oversize?.isUrgent && { oversize: describeOversize(member, oversize) };
  return { member, limit: 'quota', freeBytes, reusableBytes: bytes - (inUseBytes ?? bytes), reservedBytes, ...cause };
}

export function volumeCapacity(member: string, freeBytes: number): Capacity {
  const reservedBytes = reserveOf(freeBytes, 2 * spaceToRun(0));
  return { member, limit: 'volume', freeBytes, reusableBytes: 0, reservedBytes };
}

/** Returns whether the next keys fit in the worst case, in which etcd reuses no page. */
export function fitsNext(capacity: Capacity, next: Demand, unmeasuredBytes: number): boolean {
  const bytes = worstFactor * (unmeasuredBytes + next.bytes) + (copiedValues - 1) * next.largestBytes;
  return copiesIn[capacity.limit] * bytes <= capacity.freeBytes - capacity.reservedBytes;
}

/** Returns the space that is shortest for all keys; null if none is known. */
export function tightestSpace(capacities: readonly Capacity[], demand: Demand): Space | null {
  const { bytes, largestBytes } = demand;
  const spaces = capacities.map((capacity): Space => {
    const { member, limit, freeBytes, reservedBytes, reusableBytes, oversize } = capacity;
    // etcd compares each write with the size of the file, however many of its pages are free (etcd: BackendQuota).
    const reused = fitsNext(capacity, { bytes: largestBytes, largestBytes }, 0) ? reusableBytes : 0;
    const neededBytes = copiesIn[limit] * (bytes + copiedValues * largestBytes);
    return {
      member,
      limit,
      neededBytes,
      freeBytes: Math.max(0, freeBytes - reservedBytes) + reused,
      ...(oversize && { oversize }),
    };
  });
  const surplus = ({ neededBytes, freeBytes }: Space) => freeBytes - neededBytes;
  return spaces.sort((a, b) => surplus(a) - surplus(b))[0] ?? null;
}

export function spaceText({ member, limit, neededBytes, freeBytes }: Space): string {
  return `the keys need ${sizeText(neededBytes)}, and ${placeOf({ member, limit })} has ${sizeText(freeBytes)} free for them`;
}

/** Returns why no key may be written; null if they fit. */
export function spaceRefusal(space: Space | null): string | null {
  if (space === null || space.neededBytes <= space.freeBytes) return null;
  // The reserve grows with the quota.
  const lackingMiB = Math.ceil((usualFactor * space.neededBytes - space.freeBytes) / (1 - reservedShare) / mebibyte);
  return `${spaceText(space)}. ${remedyOf(space, ` by ${lackingMiB} MiB or more`)}, or restore fewer keys`;
}

/** Returns why no key may be written without knowing the quota; null if it is known. */
export function unknownQuotaRefusal(capacities: readonly Capacity[]): string | null {
  if (capacities.some(({ limit }) => limit === 'quota')) return null;
  return 'no member has reported the size of its database, so the keys may not fit into the quota. Try again';
}

/** Returns what is only estimated. */
export function spaceWarnings(space: Space | null): readonly string[] {
  if (space === null) return [];
  const isTight = space.neededBytes <= space.freeBytes && usualFactor * space.neededBytes > space.freeBytes;
  return isTight ? [`${spaceText(space)}. etcd may need more, and the restore then stops before the end`] : [];
}

/** Returns why no more keys are written. */
export function shortageText(capacity: Capacity): string {
  return `${placeOf(capacity)} has only ${sizeText(Math.max(0, capacity.freeBytes))} free, which other clients need. ${remedyOf(capacity)}`;
}

function placeOf({ member, limit }: Pick<Capacity, 'member' | 'limit'>): string {
  return `the ${limit === 'quota' ? 'quota' : 'data volume'} of ${member}`;
}

function remedyOf({ limit, oversize }: Pick<Capacity, 'limit' | 'oversize'>, amount = ''): string {
  if (oversize !== undefined) return `The keys are not the cause: ${oversize}. Wait until its agent has shrunk it`;
  return limit === 'quota'
    ? `Raise quotaMiB${amount} (deleted values take space until they are compacted)`
    : `Enlarge the volume${amount}`;
}
