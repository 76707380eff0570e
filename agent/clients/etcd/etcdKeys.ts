/** Reads and writes keys of the v3 API in the format of `etcdctl get --write-out=json`. */
import { requireSuccess } from './etcdAnswers.ts';
import { callEtcd, type EtcdCall } from './etcdCall.ts';

export type KeyServer = Pick<EtcdCall, 'address' | 'version' | 'credentials'>;

/** Keys and values are base64. */
export interface StoredKey {
  readonly key: string;
  readonly value?: string;
  /** Id of the lease; absent: none. */
  readonly lease?: string;
  /** The revision of its last write. Only in what etcd returns. */
  readonly mod_revision?: string;
}

/** A single key, or all keys with a prefix; an empty prefix: all keys. */
export type KeyRange = { readonly key: string } | { readonly prefix: string };

const callMs = 60_000;
/** By default, a value has up to 1.5 MiB. */
const usualKeysAtOnce = 100;
/** A range with more pages than this is narrowed. Each narrowing costs a request for a page that is not full. */
const mostPagesInRange = 10;
/** In bytes. The same page needs several times as much memory as JSON. */
const longestAnswer = 160 * 1024 ** 2;

/**
 * Yields the keys in their order, as etcd returns them. Throws if etcd rejects the call.
 * @param first a later key with the prefix, at which to begin
 */
export async function* keysOf(place: KeyServer, range: KeyRange, first?: Buffer): AsyncGenerator<readonly StoredKey[]> {
  if ('key' in range) return yield (await page(place, { key: base64(range.key) })).kvs ?? [];
  yield* pagesOf((request) => page(place, request), Buffer.from(range.prefix), { first });
}

/** A RangeRequest in the gateway's format. */
export interface PageRequest {
  readonly key: string;
  readonly range_end: string;
  readonly limit: number;
  readonly revision: number;
}

export interface Page {
  readonly header?: { readonly revision?: string };
  readonly kvs?: readonly StoredKey[];
  readonly more?: boolean;
  /** Of all keys in the range. */
  readonly count?: string;
}

interface Paging {
  /** As for `keysOf`. */
  readonly first?: Buffer | undefined;
  readonly keysAtOnce?: number | undefined;
}

/**
 * Yields the keys with a prefix, in pages that can be empty. etcd counts all keys of a range for each page, whatever the
 * limit (mvcc: treeIndex.Revisions), so pages up to the prefix's end would take quadratic time. So while a range
 * is long, the keys with one more byte of the last key are read first, as a range of their own.
 */
export async function* pagesOf(
  readPage: (request: PageRequest) => Promise<Page>,
  prefix: Buffer,
  { first, keysAtOnce = usualKeysAtOnce }: Paging = {},
): AsyncGenerator<readonly StoredKey[]> {
  const start = first?.length ? first : prefix;
  // A key of one zero byte is the first one, and as the end of a range it means all keys.
  let from = start.length === 0 ? Buffer.alloc(1) : start;
  /** The ranges that contain `from`, the narrowest last. */
  const prefixes = [prefix];
  // Keys whose lease expires during the read stay in the older revision.
  let revision = 0;
  let limit = keysAtOnce;
  for (let current = prefixes.at(-1); current !== undefined; current = prefixes.at(-1)) {
    const end = endOf(current);
    const request = { key: from.toString('base64'), range_end: end.toString('base64'), limit, revision };
    const found = await readPage(request).catch((error: Error) => {
      // grpc.ts throws a RangeError for an answer that is too long.
      if (limit === 1 || !(error.cause instanceof RangeError)) throw error;
      return null;
    });
    limit = found === null ? Math.ceil(limit / 8) : Math.min(2 * limit, keysAtOnce);
    if (found === null) continue;
    const { header, kvs = [], more = false, count = 0 } = found;
    revision ||= Number(header?.revision ?? 0);
    yield kvs;
    const last = Buffer.from(kvs.at(-1)?.key ?? '', 'base64');
    from = more ? Buffer.concat([last, Buffer.alloc(1)]) : end;
    // A prefix that ends with the byte 0xff has the same end as the shorter one.
    if (!more) prefixes.splice(prefixes.findIndex((one) => endOf(one).equals(end)));
    else if (Number(count) > mostPagesInRange * kvs.length) prefixes.push(last.subarray(0, current.length + 1));
  }
}

async function page(place: KeyServer, body: object): Promise<Page> {
  const path = '/kv/range';
  return requireSuccess(await callEtcd({ ...place, path, body, timeoutMs: callMs, longestAnswer }), path);
}

/** Returns the end of the range of all keys with a prefix (etcd: clientv3.GetPrefixRangeEnd). */
function endOf(prefix: Buffer): Buffer {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last < 0) return Buffer.alloc(1);
  const end = Buffer.from(prefix.subarray(0, last + 1));
  end[last] = (end[last] ?? 0) + 1;
  return end;
}

/** Writes a key without a lease. Throws etcd's message. */
export async function putKey(place: KeyServer, { key, value = '' }: StoredKey): Promise<void> {
  const path = '/kv/put';
  requireSuccess(await callEtcd({ ...place, path, body: { key, value }, timeoutMs: callMs }), path);
}

/**
 * Returns a key as the cluster has it now; null if it does not exist.
 * @param key base64
 * @throws as putKey
 */
export async function readKey(place: KeyServer, key: string): Promise<StoredKey | null> {
  return (await page(place, { key })).kvs?.[0] ?? null;
}

/** Writes a key with its lease, unless it exists or the lease does not. Throws like `putKey`. */
export async function createKey(
  place: KeyServer,
  { key, value = '', lease }: StoredKey,
): Promise<'created' | 'exists' | 'leaseEnded'> {
  const path = '/kv/txn';
  // By default, a comparison tests whether the version is equal. A missing key has the version 0 (rpc.proto: Compare).
  const body = {
    compare: [{ key, version: '0' }],
    success: [{ request_put: { key, value, ...(lease && { lease }) } }],
  };
  const answer = await callEtcd({ ...place, path, body, timeoutMs: callMs });
  if (answer.status >= 400 && noLease.test(answer.body)) return 'leaseEnded';
  return requireSuccess(answer, path).succeeded === true ? 'created' : 'exists';
}

/** etcd's error (rpctypes: ErrGRPCLeaseNotFound). */
const noLease = /requested lease not found/;

/** gRPC's `Unimplemented`. */
const unknownMethod = /"code": ?12\b/;

/** Returns whether a lease is known to exist, without renewing it. etcd 3.0 cannot tell. Throws like `putKey`. */
export async function hasLease(place: KeyServer, lease: string): Promise<boolean> {
  const path = '/kv/lease/timetolive';
  const answer = await callEtcd({ ...place, path, body: { ID: lease }, timeoutMs: callMs });
  if (answer.status >= 400 && (noLease.test(answer.body) || unknownMethod.test(answer.body))) return false;
  return Number(requireSuccess(answer, path).grantedTTL ?? 0) > 0;
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}
