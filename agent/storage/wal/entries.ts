/** Tells the kinds of entries apart by their requests. Pure. */
import { bytesIn, fieldsOf, numberIn, type RawFields } from '../protobuf/wire.ts';
import { type LogRecord, ofEntry } from './records.ts';

/** Field numbers of etcdserverpb.InternalRaftRequest (api/etcdserverpb/raft_internal.proto). */
const ofRequest = { v2: 2, deleteRange: 5 } as const;
/** Requests that only read: a range in 3.0, and what the leader's agent reads every minute. */
const reads = Object.values({
  range: 3,
  alarm: 10,
  authStatus: 1013,
  userGet: 1102,
  userList: 1106,
  roleList: 1107,
  roleGet: 1202,
});
/** Requests that change no data of clients. */
const withoutEffect = Object.values({
  compaction: 7,
  leaseCheckpoint: 11,
  authenticate: 1012,
  clusterVersion: 1300,
  memberAttributes: 1301,
  downgradeInfo: 1302,
});
/** Field numbers of etcdserverpb.Request and DeleteRangeRequest. */
const ofV2 = { method: 2, path: 3 } as const;
const ofDeletion = { key: 1 } as const;

/**
 * Returns whether an entry has an effect for clients, unlike the health checks of the agents and the elections of etcd.
 */
export function isOfClients({ data }: LogRecord, healthKeys: readonly string[]): boolean {
  const entry = fieldsOf(data);
  const content = bytesIn(entry, ofEntry.data);
  if (content.length === 0) return false;
  if (numberIn(entry, ofEntry.type) !== 0) return true;
  try {
    const request = fieldsOf(content);
    const old = v2RequestIn(request);
    // With `SYNC`, the leader deletes expired keys of the v2 API twice a second.
    if (old[ofV2.method] !== undefined)
      return String(old[ofV2.method]) !== 'SYNC' && !isBelow(bytesIn(old, ofV2.path), healthKeys);
    if (reads.some((field) => request[field] !== undefined)) return false;
    if (request[ofRequest.deleteRange] === undefined) return true;
    return !isBelow(bytesIn(fieldsOf(bytesIn(request, ofRequest.deleteRange)), ofDeletion.key), healthKeys);
  } catch {
    return true;
  }
}

/**
 * Returns whether an entry can change what clients read after a restore. Members also write when they join, restart and
 * compact, which they do while no agent notes the time.
 */
export function changesData(record: LogRecord, healthKeys: readonly string[]): boolean {
  const entry = fieldsOf(record.data);
  if (numberIn(entry, ofEntry.type) !== 0 || !isOfClients(record, healthKeys)) return false;
  try {
    const request = fieldsOf(bytesIn(entry, ofEntry.data));
    const old = v2RequestIn(request);
    // etcd keeps its members and its version below /0.
    if (old[ofV2.method] !== undefined)
      return String(old[ofV2.method]) !== 'QGET' && !isBelow(bytesIn(old, ofV2.path), ['/0/']);
    return !withoutEffect.some((field) => request[field] !== undefined);
  } catch {
    return true;
  }
}

/** Requests for keys of the v3 API. */
const forKeys = Object.values({ range: 3, put: 4, deleteRange: 5, transaction: 6 });

/** Returns whether an entry only reads or changes keys of the v3 API. */
export function isKeyRequest({ data }: LogRecord): boolean {
  const entry = fieldsOf(data);
  if (numberIn(entry, ofEntry.type) !== 0) return false;
  try {
    const request = fieldsOf(bytesIn(entry, ofEntry.data));
    // A v2 request has this field with and without the wrapper, and its other fields mean something else.
    return request[ofRequest.v2] === undefined && forKeys.some((field) => request[field] !== undefined);
  } catch {
    return false;
  }
}

/** Releases before 3.0 have a v2 request without the wrapper, and so has `SYNC`. */
export function v2RequestIn(request: RawFields): RawFields {
  const isBare = request[ofV2.method] instanceof Buffer && request[ofV2.path] instanceof Buffer;
  return isBare ? request : fieldsOf(bytesIn(request, ofRequest.v2));
}

const isBelow = (key: Buffer, prefixes: readonly string[]) =>
  prefixes.some((prefix) => key.toString('latin1').startsWith(prefix));
