/** The keys and leases of etcd, with all that a transaction can compare. Of a value, it keeps only a digest. */

import { type Comparison, isOneKey, noLease, prefixRange, type Range } from '../apply/requests.ts';
import { digestBytes, writeDigest } from './digest.ts';
import { SortedKeys } from './sortedKeys.ts';

export interface KeyState {
  /** Revisions. */
  readonly created: number;
  readonly modified: number;
  readonly version: number;
  readonly valueBytes: number;
  readonly lease: string;
}

/** Positions in the record of a key. A value has its first bytes in `head`, and a longer one also a digest. */
const places = { created: 0, modified: 8, version: 16, valueBytes: 24, lease: 28, head: 36, digest: 52, end: 68 };
const headBytes = places.digest - places.head;
const missing: KeyState = { created: 0, modified: 0, version: 0, valueBytes: 0, lease: noLease };

export class KeySpace {
  readonly #keys = new SortedKeys(places.end, 32 * 1024 ** 2);
  /** The id of each lease, and the id followed by each of its keys. */
  readonly #leases = new SortedKeys(0, 8 * 1024 ** 2);

  get(key: string): KeyState | null {
    const at = this.#keys.find(key);
    if (at < 0) return null;
    const { bytes } = this.#keys;
    return {
      created: bytes.readDoubleLE(at + places.created),
      modified: bytes.readDoubleLE(at + places.modified),
      version: bytes.readDoubleLE(at + places.version),
      valueBytes: bytes.readUInt32LE(at + places.valueBytes),
      lease: readLeaseAt(bytes, at),
    };
  }

  /** @param value null: unchanged */
  set(key: string, state: KeyState, value: Buffer | null): void {
    const isNew = this.#keys.find(key) < 0;
    const at = this.#keys.add(key);
    const { bytes } = this.#keys;
    const leaseBefore = isNew ? null : readLeaseAt(bytes, at);
    bytes.writeDoubleLE(state.created, at + places.created);
    bytes.writeDoubleLE(state.modified, at + places.modified);
    bytes.writeDoubleLE(state.version, at + places.version);
    bytes.writeUInt32LE(state.valueBytes, at + places.valueBytes);
    if (value !== null) writeValueAt(bytes, at, value);
    if (state.lease === leaseBefore) return;
    bytes.write(state.lease, at + places.lease, 'hex');
    if (leaseBefore !== null && leaseBefore !== noLease) this.#leases.delete(leaseBefore + key);
    if (state.lease !== noLease) this.#leases.add(state.lease + key);
  }

  /** Returns what the key was. */
  delete(key: string): KeyState {
    const before = this.get(key) ?? missing;
    if (before.lease !== noLease) this.#leases.delete(before.lease + key);
    this.#keys.delete(key);
    return before;
  }

  within(range: Range): Iterable<string> {
    if (!isOneKey(range)) return this.#keys.within(range);
    return this.#keys.find(range.key) < 0 ? [] : [range.key];
  }

  /** Yields each key with the bytes of key and value. */
  *sizes(range: Range): Generator<readonly [key: string, bytes: number]> {
    for (const key of this.within(range)) yield [key, key.length + (this.get(key) ?? missing).valueBytes];
  }

  hasLease(lease: string): boolean {
    return this.#leases.find(lease) >= 0;
  }

  setLease(lease: string, exists: boolean): void {
    if (exists) this.#leases.add(lease);
    else this.#leases.delete(lease);
  }

  *keysWithLease(lease: string, from = '\0'): Generator<string> {
    for (const one of this.#leases.within({ key: lease + from, end: prefixRange(lease).end }))
      yield one.slice(lease.length);
  }

  /** Returns whether a comparison holds for all of its keys (etcd: applyCompare); null if a digest cannot tell. */
  holds(comparison: Comparison): boolean | null {
    if (!comparison.hasEnd) return this.#holdsFor(comparison.key, comparison);
    let isEmpty = true;
    for (const key of this.within(comparison)) {
      isEmpty = false;
      const holds = this.#holdsFor(key, comparison);
      if (holds !== true) return holds;
    }
    return !isEmpty || holdsForMissingKey(comparison);
  }

  close(): void {
    this.#keys.close();
    this.#leases.close();
  }

  #holdsFor(key: string, comparison: Comparison): boolean | null {
    const state = this.get(key);
    if (state === null) return holdsForMissingKey(comparison);
    if (comparison.target !== 'value') return satisfies(comparison, compareState(state, comparison));
    return satisfies(comparison, this.#compareValue(key, state, (comparison.operand ?? Buffer.alloc(0)) as Buffer));
  }

  /** Returns the order of the key's value and another one; NaN for different values with the same first bytes. */
  #compareValue(key: string, { valueBytes }: KeyState, other: Buffer): number {
    const at = this.#keys.find(key);
    const { bytes } = this.#keys;
    const head = bytes.subarray(at + places.head, at + places.head + Math.min(headBytes, valueBytes));
    const order = head.compare(other.subarray(0, headBytes));
    if (order !== 0 || Math.min(valueBytes, other.length) <= headBytes) return order || valueBytes - other.length;
    const digest = Buffer.alloc(digestBytes);
    writeDigest(other, digest, 0);
    const isSame = valueBytes === other.length && digest.equals(bytes.subarray(at + places.digest, at + places.end));
    return isSame ? 0 : Number.NaN;
  }
}

function readLeaseAt(bytes: Buffer, record: number): string {
  const at = record + places.lease;
  const hasLease = bytes.readInt32LE(at) !== 0 || bytes.readInt32LE(at + 4) !== 0;
  return hasLease ? bytes.toString('hex', at, record + places.head) : noLease;
}

function writeValueAt(bytes: Buffer, record: number, value: Buffer): void {
  // For so few bytes, a loop takes less time than `copy`.
  for (let at = Math.min(headBytes, value.length) - 1; at >= 0; at--)
    bytes[record + places.head + at] = value[at] as number;
  if (value.length > headBytes) writeDigest(value, bytes, record + places.digest);
}

function holdsForMissingKey(comparison: Comparison): boolean | null {
  return comparison.target !== 'value' && satisfies(comparison, compareState(missing, comparison));
}

/** Returns the order of a key's version, revision or lease and the operand. */
function compareState(state: KeyState, { target, operand = 0 }: Comparison): number {
  if (target === undefined || target === 'value') return 0;
  if (target !== 'lease') return state[target] - (operand as number);
  return Number(BigInt.asIntN(64, BigInt(`0x${state.lease}`)) - BigInt.asIntN(64, BigInt(operand as bigint)));
}

function satisfies({ result, target }: Comparison, order: number): boolean | null {
  if (result === undefined || target === undefined) return null;
  if (result === 'equal' || result === 'notEqual') return (order === 0) === (result === 'equal');
  if (Number.isNaN(order)) return null;
  return result === 'greater' ? order > 0 : order < 0;
}
