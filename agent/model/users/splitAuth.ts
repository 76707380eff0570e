/** The form of the item `auth` if its lists do not fit into it: a head that names further items, the parts. Pure. */
import { measureStoredBytes, mostItemBytes } from '../record/itemSize.ts';
import type { AuthRecord, AuthState } from './authRecord.ts';
import { chooseStrongerDistrust } from './distrust.ts';
import { administrators } from './userChanges.ts';

/** The fields that grow with etcd's users. */
export type AuthLists = Pick<AuthState, 'created' | 'noted'>;

export interface PartsReference {
  /** New parts go into another slot, so those of the head stay whole until the head is replaced. */
  readonly slot: number;
  readonly count: number;
  /** Of the content of all parts, hex. */
  readonly sha256: string;
}

export interface AuthHead extends Omit<AuthRecord, 'noted'> {
  readonly noted: { readonly parts: PartsReference };
}

/** Item `auth#<slot>#<index>`. */
export interface AuthPart {
  /** Of the head that its writer was about to write. */
  readonly token: number;
  readonly sha256: string;
  /** A piece of the lists as JSON, gzip and base64. */
  readonly content: string;
}

export type AuthPartName = `auth#${string}`;
export type StoredAuth = AuthRecord | AuthHead;

/** For the keys, the token, and the flags that the command `users` adds. */
const reservedBytes = 256;

export function nameAuthPart(slot: number, index: number): AuthPartName {
  return `auth#${slot}#${index}`;
}

/** Returns whether a state is stored as one item. */
export function fitsOneItem(state: AuthState): boolean {
  return measureStoredBytes(state) <= mostItemBytes - reservedBytes;
}

export function isAuthHead(item: StoredAuth): item is AuthHead {
  return item.noted !== undefined && 'parts' in item.noted;
}

export function buildAuthHead(state: AuthState, parts: PartsReference): Omit<AuthHead, 'cluster' | 'item' | 'token'> {
  // The other users have a mark in etcd, which tells who created them if the parts are dropped.
  const created = state.created.filter((user) => administrators.includes(user));
  return { ...state, created, noted: { parts } };
}

/**
 * Returns the whole state.
 * @param lists null: the parts were deleted or damaged. The agents then list all users for the operator, and note them
 * again
 */
export function joinAuthHead(head: AuthHead, lists: AuthLists | null): AuthRecord {
  if (lists === null)
    return {
      ...head,
      noted: undefined,
      accepted: undefined,
      distrust: chooseStrongerDistrust(head.distrust, 'passwords'),
    };
  // In a stored head, an agent before 1.1 can have added users that the parts lack.
  return { ...head, created: [...new Set([...lists.created, ...head.created])], noted: lists.noted };
}
