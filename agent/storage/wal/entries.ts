/** Tells the kinds of entries apart by their requests. Pure. */
import { DeleteRangeRequest, Entry, InternalRaftRequest, PutRequest, Request } from '../protobuf/messages.ts';
import { bytesIn, fieldsOf, numberIn, type RawFields } from '../protobuf/wire.ts';
import type { LogRecord } from './records.ts';

/** Requests that only read: a range in 3.0, and what the leader's agent reads every minute. */
const reads = [
  InternalRaftRequest.range,
  InternalRaftRequest.alarm,
  InternalRaftRequest.authStatus,
  InternalRaftRequest.authUserGet,
  InternalRaftRequest.authUserList,
  InternalRaftRequest.authRoleList,
  InternalRaftRequest.authRoleGet,
];
/** Requests that change no data of clients. */
const withoutEffect = [
  InternalRaftRequest.compaction,
  InternalRaftRequest.leaseCheckpoint,
  InternalRaftRequest.authenticate,
  InternalRaftRequest.clusterVersionSet,
  InternalRaftRequest.clusterMemberAttrSet,
  InternalRaftRequest.downgradeInfoSet,
];

/**
 * Returns whether an entry has an effect for clients, unlike the health checks of the agents and the elections of etcd.
 */
export function isOfClients({ data }: LogRecord, healthKeys: readonly string[]): boolean {
  const entry = fieldsOf(data);
  const content = bytesIn(entry, Entry.data);
  if (content.length === 0) return false;
  if (numberIn(entry, Entry.type) !== 0) return true;
  try {
    const request = fieldsOf(content);
    const old = v2RequestIn(request);
    // With `SYNC`, the leader deletes expired keys of the v2 API twice a second.
    if (old[Request.method] !== undefined)
      return String(old[Request.method]) !== 'SYNC' && !isBelow(bytesIn(old, Request.path), healthKeys);
    if (reads.some((field) => request[field] !== undefined)) return false;
    if (request[InternalRaftRequest.deleteRange] === undefined) return true;
    return !isBelow(
      bytesIn(fieldsOf(bytesIn(request, InternalRaftRequest.deleteRange)), DeleteRangeRequest.key),
      healthKeys,
    );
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
  if (numberIn(entry, Entry.type) !== 0 || !isOfClients(record, healthKeys)) return false;
  try {
    const request = fieldsOf(bytesIn(entry, Entry.data));
    const old = v2RequestIn(request);
    // etcd keeps its members and its version below /0.
    if (old[Request.method] !== undefined)
      return String(old[Request.method]) !== 'QGET' && !isBelow(bytesIn(old, Request.path), ['/0/']);
    return !withoutEffect.some((field) => request[field] !== undefined);
  } catch {
    return true;
  }
}

/** Returns whether an entry changes keys of a client. The agents write their health keys, users and roles themselves. */
export function changesClientKeys(record: LogRecord, healthKeys: readonly string[]): boolean {
  if (!changesData(record, healthKeys)) return false;
  try {
    const request = fieldsOf(bytesIn(fieldsOf(record.data), Entry.data));
    if (v2RequestIn(request)[Request.method] !== undefined) return true;
    const putKey = bytesIn(fieldsOf(bytesIn(request, InternalRaftRequest.put)), PutRequest.key);
    return isKeyRequest(record) && !isBelow(putKey, healthKeys);
  } catch {
    return true;
  }
}

/** Requests for keys of the v3 API. */
const forKeys = [
  InternalRaftRequest.range,
  InternalRaftRequest.put,
  InternalRaftRequest.deleteRange,
  InternalRaftRequest.txn,
];

/** Returns whether an entry only reads or changes keys of the v3 API. */
export function isKeyRequest({ data }: LogRecord): boolean {
  const entry = fieldsOf(data);
  if (numberIn(entry, Entry.type) !== 0) return false;
  try {
    const request = fieldsOf(bytesIn(entry, Entry.data));
    // A v2 request has this field with and without the wrapper, and its other fields mean something else.
    return request[InternalRaftRequest.v2] === undefined && forKeys.some((field) => request[field] !== undefined);
  } catch {
    return false;
  }
}

/** Releases before 3.0 have a v2 request without the wrapper, and so has `SYNC`. */
export function v2RequestIn(request: RawFields): RawFields {
  const isBare = request[Request.method] instanceof Buffer && request[Request.path] instanceof Buffer;
  return isBare ? request : fieldsOf(bytesIn(request, InternalRaftRequest.v2));
}

const isBelow = (key: Buffer, prefixes: readonly string[]) =>
  prefixes.some((prefix) => key.toString('latin1').startsWith(prefix));
