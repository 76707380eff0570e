/**
 * Writes the item `auth` at any size. Parts are written first, and count only once the head names them. So a crash
 * between two writes leaves the previous state.
 */
import type { AuthRecord, AuthState } from '#model/users/authRecord.ts';
import {
  type AuthPart,
  type AuthPartName,
  buildAuthHead,
  fitsOneItem,
  isAuthHead,
  nameAuthPart,
  type PartsReference,
  type StoredAuth,
} from '#model/users/splitAuth.ts';
import { type PackedLists, packAuthLists, type ReadItem, readAuthParts } from '../../host/authParts.ts';

export interface AuthTable {
  readonly read: ReadItem;
  /** Returns false if the item has changed. */
  replaceItem(before: AuthRecord | null, after: Omit<StoredAuth, 'cluster' | 'item' | 'token'>): Promise<boolean>;
  /**
   * Returns false if the part has a higher token, or the same one with another content. An agent that has hung then
   * cannot damage the parts of a newer head.
   */
  putPart(name: AuthPartName, part: AuthPart): Promise<boolean>;
}

/** Replaces the state if it is unchanged. Returns false if another writer was faster. */
export async function replaceAuth(table: AuthTable, before: AuthRecord | null, after: AuthState): Promise<boolean> {
  if (fitsOneItem(after)) return table.replaceItem(before, after);
  const parts = await storeParts(table, before?.token ?? 0, packAuthLists(after));
  return parts !== null && table.replaceItem(before, buildAuthHead(after, parts));
}

/**
 * Stores the parts in the first slot that neither the head nor another attempt to replace it uses.
 * @returns null if the item no longer has this token
 */
async function storeParts(table: AuthTable, token: number, packed: PackedLists): Promise<PartsReference | null> {
  const { sha256, contents } = packed;
  for (let slot = 0; ; slot++) {
    const item = await table.read('auth');
    if ((item?.token ?? 0) !== token) return null;
    const inUse = item !== null && isAuthHead(item) ? item.noted.parts : null;
    if (inUse?.sha256 === sha256 && (await readAuthParts(table.read, inUse)) !== null) return inUse;
    if (slot !== inUse?.slot && (await fillSlot(table, slot, token + 1, packed)))
      return { slot, count: contents.length, sha256 };
  }
}

async function fillSlot(
  table: AuthTable,
  slot: number,
  token: number,
  { sha256, contents }: PackedLists,
): Promise<boolean> {
  for (const [index, content] of contents.entries())
    if (!(await table.putPart(nameAuthPart(slot, index), { token, sha256, content }))) return false;
  return true;
}
