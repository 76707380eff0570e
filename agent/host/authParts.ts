/** Packs the lists of the item `auth` into parts, and reads the whole state: for agents, tasks and commands. */
import { createHash } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { ItemName, Items } from '#model/record/items.ts';
import type { AuthRecord } from '#model/users/authRecord.ts';
import { type AuthLists, isAuthHead, joinAuthHead, nameAuthPart, type PartsReference } from '#model/users/splitAuth.ts';

/** A consistent read. Returns null if the item does not exist. */
export type ReadItem = <Name extends ItemName>(item: Name) => Promise<Items[Name] | null>;

export interface PackedLists {
  readonly sha256: string;
  readonly contents: readonly string[];
}

/** A partition takes 1,000 KB of writes a second, and the lock is in the same one. */
const partLength = 100_000;
const mostReads = 5;

export function packAuthLists({ created, noted }: AuthLists): PackedLists {
  const packed = gzipSync(JSON.stringify({ created, noted })).toString('base64');
  const contents: string[] = [];
  for (let from = 0; from < packed.length; from += partLength) contents.push(packed.slice(from, from + partLength));
  return { sha256: hashText(packed), contents };
}

/** Returns the joined content of the parts; null if one is missing or has another content. */
export async function readAuthParts(read: ReadItem, { slot, count, sha256 }: PartsReference): Promise<string | null> {
  let packed = '';
  for (let index = 0; index < count; index++) packed += (await read(nameAuthPart(slot, index)))?.content ?? '';
  return hashText(packed) === sha256 ? packed : null;
}

/** Returns a function that reads the item `auth` with its parts. It reads the parts only if they have changed. */
export function createAuthReader(read: ReadItem): () => Promise<AuthRecord | null> {
  let last: { readonly sha256: string; readonly lists: AuthLists } | null = null;

  async function readLists(parts: PartsReference): Promise<AuthLists | null> {
    if (last?.sha256 === parts.sha256) return last.lists;
    const packed = await readAuthParts(read, parts);
    if (packed === null) return null;
    last = { sha256: parts.sha256, lists: JSON.parse(gunzipSync(Buffer.from(packed, 'base64')).toString()) };
    return last.lists;
  }

  return async () => {
    for (let reads = 0; reads < mostReads; reads++) {
      const item = await read('auth');
      if (item === null || !isAuthHead(item)) return item;
      const lists = await readLists(item.noted.parts);
      // The parts are only lost if the head still names them. Otherwise a writer has used their slot again.
      if (lists !== null || (await read('auth'))?.token === item.token) return joinAuthHead(item, lists);
    }
    throw new Error('the item auth kept changing while its parts were read');
  };
}

function hashText(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}
