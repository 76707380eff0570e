/**
 * The newest revision of each key, in 16 bytes: a `Map` of the keys would need hundreds of megabytes for a large
 * database. A key is known by a fingerprint of 64 bits. Pure.
 */

export interface Revision {
  readonly main: number;
  /** Position in its transaction. */
  readonly sub: number;
  readonly isDeletion: boolean;
}

/** A slot has both halves of the fingerprint, the low 32 bits of `main`, and the state. */
const slotSize = 4;
/** The state of a key that exists is `sub` + 1. */
const [empty, deleted] = [0, -1];

export class NewestRevisions {
  /** Open addressing with linear probing. The number of slots is a power of two. */
  #table = new Int32Array(1024 * slotSize);
  #usedSlots = 0;
  #existingKeys = 0;

  /** Number of keys whose newest revision is no deletion. */
  get existingKeys(): number {
    return this.#existingKeys;
  }

  /** Revisions have to come in their order. */
  add(key: Uint8Array, { main, sub, isDeletion }: Revision): void {
    if (this.#usedSlots * slotSize > 0.75 * this.#table.length) this.#grow();
    const [high, low] = fingerprintOf(key);
    const at = this.#slotOf(high, low);
    const before = this.#table[at + 3] as number;
    this.#usedSlots += Number(before === empty);
    this.#existingKeys += Number(!isDeletion) - Number(before > empty);
    this.#table.set([high, low, main, isDeletion ? deleted : sub + 1], at);
  }

  /** Returns whether the key exists, and has the value of this revision. */
  isCurrent(key: Uint8Array, { main, sub }: Revision): boolean {
    const at = this.#slotOf(...fingerprintOf(key));
    return this.#table[at + 2] === (main | 0) && this.#table[at + 3] === sub + 1;
  }

  /** Returns the position of the slot that has the fingerprint, or is free for it. */
  #slotOf(high: number, low: number): number {
    const table = this.#table;
    const mask = table.length - 1;
    let at = Math.imul(high ^ low, slotSize) & mask;
    while (table[at + 3] !== empty && (table[at] !== high || table[at + 1] !== low)) at = (at + slotSize) & mask;
    return at;
  }

  #grow(): void {
    const old = this.#table;
    this.#table = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += slotSize)
      if (old[at + 3] !== empty)
        this.#table.set(old.subarray(at, at + slotSize), this.#slotOf(old[at] as number, old[at + 1] as number));
  }
}

/** Two multiplicative hashes with different odd factors. The shifts bring their high bits down. */
function fingerprintOf(key: Uint8Array): [high: number, low: number] {
  let [high, low] = [1, key.length];
  for (let at = 0; at < key.length; at++) {
    const byte = key[at] as number;
    high = Math.imul(high ^ byte, 0x9e3779b1);
    high ^= high >>> 15;
    low = Math.imul(low + byte + 1, 0x85ebca6b);
    low ^= low >>> 13;
  }
  return [high, low];
}
