/**
 * Keeps keys in order, each with a record of a fixed size. A flood can create more keys than fit into memory, so they
 * are packed into pages, and pages above a limit move to a temporary file.
 */
import { randomUUID } from 'node:crypto';
import { closeSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Range } from '../apply/requests.ts';

/** A series of: the length of a key, the key, its record. */
interface Page {
  /** No key of the page sorts before it. */
  readonly first: string;
  /** Null while it is only in the file. */
  bytes: Buffer | null;
  usedBytes: number;
  /** The position of each key, while the page is in memory. */
  positions: number[];
  /** Its index in the ring of the pages in memory. */
  slot: number;
  /** Whether it was read or written since the search for a page to store last passed it. */
  wasUsed: boolean;
  /** Where it begins in the file and how much space it has there, both in units of `pageBytes`. */
  filePlace: number;
  fileSpace: number;
}

const pageBytes = 8_192;
const lengthBytes = 4;
/** A page cannot hold more, since each key begins with its length. */
const mostKeysOfPage = pageBytes / lengthBytes;
/** A power of two. The hints take 4 MB. */
const hintCount = 2 ** 20;

function createPage(first: string, usedBytes: number): Page {
  return { first, bytes: null, usedBytes, positions: [], slot: 0, wasUsed: false, filePlace: 0, fileSpace: 0 };
}

export class SortedKeys {
  /** `find` and `add` return a position in these bytes, which is valid until the next call. */
  bytes: Buffer;
  readonly #recordBytes: number;
  readonly #mostPages: number;
  readonly #pages: Page[];
  /** The pages in memory. They form a ring, in which `#nextToStore` goes round. */
  readonly #loaded: Page[] = [];
  #nextToStore = 0;
  #file: number | null = null;
  #filePages = 0;
  /**
   * For the hash of a key, where a search has last found it: the slot of its page, and its index there. Most writes
   * change an existing key, and checking a hint takes a fraction of the time of a search.
   */
  readonly #hints = new Int32Array(hintCount);
  /** Where the last search ended. A transaction compares a key and then writes it. */
  #page: Page;
  #index = 0;
  #sought: string | null = null;
  #isFound = false;

  constructor(recordBytes: number, memoryBytes: number) {
    this.#recordBytes = recordBytes;
    this.#mostPages = Math.max(2, Math.floor(memoryBytes / pageBytes));
    this.#page = createPage('', 0);
    this.#pages = [this.#page];
    this.bytes = this.#allocate(this.#page);
  }

  /** Returns the position of the key's record; -1 if the key is missing. */
  find(key: string): number {
    return this.#seek(key) ? this.#locate(this.#index) + lengthBytes + key.length : -1;
  }

  /** Returns the position of the key's record, which the caller fills. */
  add(key: string): number {
    if (this.#seek(key)) return this.find(key);
    const size = lengthBytes + key.length + this.#recordBytes;
    while (this.#page.usedBytes + size > pageBytes && this.#page.positions.length > 1) {
      this.#split();
      this.#search(key);
    }
    const page = this.#page;
    if (page.usedBytes + size > this.bytes.length) {
      page.bytes = Buffer.concat([this.bytes], page.usedBytes + size);
      this.bytes = page.bytes;
    }
    const at = this.#locate(this.#index);
    this.#shiftKeys(this.#index, size);
    page.positions.splice(this.#index, 0, at);
    this.bytes.write(key, this.bytes.writeUInt32LE(key.length, at), 'latin1');
    this.#isFound = true;
    return this.find(key);
  }

  delete(key: string): void {
    if (!this.#seek(key)) return;
    const page = this.#page;
    this.#shiftKeys(this.#index + 1, -(lengthBytes + key.length + this.#recordBytes));
    page.positions.splice(this.#index, 1);
    this.#sought = null;
    if (page.usedBytes === 0 && page !== this.#pages[0]) this.#pages.splice(this.#findPage(key), 1);
  }

  /** Yields the keys of a range in order. The caller may delete the keys that it has received. */
  *within({ key, end }: Range): Generator<string> {
    for (let from: string | undefined = key; from !== undefined && from < end;) {
      const pageNumber = this.#search(from);
      from = this.#pages[pageNumber + 1]?.first;
      const keys: string[] = [];
      for (let index = this.#index; index < this.#page.positions.length; index++) {
        const found = this.#readKey(index);
        if (found >= end) break;
        keys.push(found);
      }
      yield* keys;
    }
  }

  close(): void {
    if (this.#file !== null) closeSync(this.#file);
    this.#file = null;
  }

  /** Returns the position of a key in the current page; after the last key, the end of the page. */
  #locate(index: number): number {
    const { positions, usedBytes } = this.#page;
    return index < positions.length ? (positions[index] as number) : usedBytes;
  }

  #readKey(index: number): string {
    return this.bytes.toString(
      'latin1',
      this.#locate(index) + lengthBytes,
      this.#locate(index + 1) - this.#recordBytes,
    );
  }

  /** Moves the keys of the current page from this index on, to open or close a gap. */
  #shiftKeys(first: number, distance: number): void {
    const page = this.#page;
    const at = this.#locate(first);
    this.bytes.copyWithin(at + distance, at, page.usedBytes);
    for (let index = first; index < page.positions.length; index++) (page.positions[index] as number) += distance;
    page.usedBytes += distance;
  }

  /** Moves to the key, or to the place where it belongs. Returns whether it exists. */
  #seek(key: string): boolean {
    if (key === this.#sought) return this.#isFound;
    const hash = hashKey(key) & (hintCount - 1);
    if (this.#followHint(this.#hints[hash] as number, key)) return true;
    this.#search(key);
    if (this.#isFound) this.#hints[hash] = this.#page.slot * mostKeysOfPage + this.#index;
    return this.#isFound;
  }

  /** Moves to the key if it is where the hint says. The hint can be stale, or that of another key. */
  #followHint(hint: number, key: string): boolean {
    const page = this.#loaded[Math.floor(hint / mostKeysOfPage)] as Page;
    const index = hint % mostKeysOfPage;
    if (index >= page.positions.length || compareKey(page, index, key, 0) !== 0) return false;
    this.#turnTo(page);
    this.#index = index;
    this.#sought = key;
    this.#isFound = true;
    return true;
  }

  /** Does the same as `#seek` without a hint. Returns the number of the page. */
  #search(key: string): number {
    const pageNumber = this.#findPage(key);
    const page = this.#pages[pageNumber] as Page;
    this.#turnTo(page);
    const sharedBytes = countSharedBytes(page.first, this.#pages[pageNumber + 1]?.first ?? '');
    let low = 0;
    this.#isFound = false;
    for (let high = page.positions.length; low < high;) {
      const middle = (low + high) >>> 1;
      const order = compareKey(page, middle, key, sharedBytes);
      if (order === 0) this.#isFound = true;
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    this.#index = low;
    this.#sought = key;
    return pageNumber;
  }

  /** Returns the number of the page to which a key belongs. */
  #findPage(key: string): number {
    let low = 0;
    for (let high = this.#pages.length; high - low > 1;) {
      const middle = (low + high) >>> 1;
      if ((this.#pages[middle] as Page).first <= key) low = middle;
      else high = middle;
    }
    return low;
  }

  #turnTo(page: Page): void {
    if (page.bytes === null) this.#load(page);
    else page.wasUsed = true;
    this.#page = page;
    this.bytes = page.bytes as Buffer;
  }

  #load(page: Page): void {
    const bytes = this.#allocate(page);
    readSync(this.#file as number, bytes, 0, page.usedBytes, page.filePlace * pageBytes);
    for (let at = 0; at < page.usedBytes; at += lengthBytes + bytes.readUInt32LE(at) + this.#recordBytes)
      page.positions.push(at);
  }

  /** Moves the second half of the current page to a new one. Each keeps at least one key. */
  #split(): void {
    const page = this.#page;
    const { usedBytes, positions } = page;
    const middleIndex = positions.length >>> 1;
    const middle = this.#locate(middleIndex);
    const second = createPage(this.#readKey(middleIndex), usedBytes - middle);
    second.positions = positions.splice(middleIndex).map((at) => at - middle);
    page.usedBytes = middle;
    this.bytes.copy(this.#allocate(second), 0, middle, usedBytes);
    this.#pages.splice(this.#findPage(second.first) + 1, 0, second);
  }

  /** Gives a page memory. Once the limit is reached, it is that of another page, which moves to the file. */
  #allocate(page: Page): Buffer {
    const slot = this.#loaded.length < this.#mostPages ? this.#loaded.length : this.#findUnusedSlot();
    const unused = this.#loaded[slot];
    const free = unused && this.#store(unused);
    const size = Math.max(pageBytes, page.usedBytes);
    this.#loaded[slot] = page;
    page.slot = slot;
    page.bytes = free?.length === size ? free : Buffer.alloc(size);
    return page.bytes;
  }

  /** Skips each page that was used since the last round, so that a flood of new keys leaves the busy ones in memory. */
  #findUnusedSlot(): number {
    for (;;) {
      const slot = this.#nextToStore;
      const page = this.#loaded[slot] as Page;
      this.#nextToStore = (slot + 1) % this.#mostPages;
      if (!page.wasUsed) return slot;
      page.wasUsed = false;
    }
  }

  /** Writes a page to the file, and returns its memory. */
  #store(page: Page): Buffer {
    const bytes = page.bytes as Buffer;
    if (this.#file === null) {
      const path = join(tmpdir(), `etcd-appliance-${randomUUID()}`);
      this.#file = openSync(path, 'wx+', 0o600);
      // Without a name, the file disappears also if the process is killed.
      unlinkSync(path);
    }
    if (page.usedBytes > page.fileSpace * pageBytes) {
      page.filePlace = this.#filePages;
      page.fileSpace = Math.ceil(page.usedBytes / pageBytes);
      this.#filePages += page.fileSpace;
    }
    if (writeSync(this.#file, bytes, 0, page.usedBytes, page.filePlace * pageBytes) < page.usedBytes)
      throw new Error(`${tmpdir()} is full. Set TMPDIR to a folder with more space`);
    page.bytes = null;
    page.positions = [];
    return bytes;
  }
}

/**
 * Returns the order of a key in a page and another key.
 * @param sharedBytes at the beginning of both, which need no comparison
 */
function compareKey(page: Page, index: number, key: string, sharedBytes: number): number {
  const bytes = page.bytes as Buffer;
  const at = page.positions[index] as number;
  const length = bytes.readUInt32LE(at);
  for (let same = sharedBytes, shorter = Math.min(length, key.length); same < shorter; same++) {
    const order = (bytes[at + lengthBytes + same] as number) - key.charCodeAt(same);
    if (order !== 0) return order;
  }
  return length - key.length;
}

/** FNV-1a with 32 bits. */
function hashKey(key: string): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
  return hash;
}

function countSharedBytes(one: string, other: string): number {
  let shared = 0;
  while (shared < one.length && one[shared] === other[shared]) shared++;
  return shared;
}
