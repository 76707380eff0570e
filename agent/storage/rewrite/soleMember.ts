/**
 * Creates the log entries that reduce a lost cluster to one member, as `--force-new-cluster` does (etcd:
 * server/etcdserver/raft.go, createConfigChangeEnts), and set its peer URL.
 */

import {
  ClusterMemberAttrSetRequest,
  ConfChange,
  Entry,
  InternalRaftRequest,
  LeaseRevokeRequest,
  Request,
  RequestHeader,
} from '../protobuf/messages.ts';
import { bytesIn, fieldsOf, idIn, messageOf, numberIn } from '../protobuf/wire.ts';
import { v2RequestIn } from '../wal/entries.ts';
import { type EntryPlace, type LogRecord, recordKinds } from '../wal/records.ts';

/** Member ids in raft's format. */
export interface Configuration {
  readonly voters: ReadonlySet<bigint>;
  readonly learners: ReadonlySet<bigint>;
}

/** A membership change in the log. */
export interface LoggedChange {
  readonly index: number;
  readonly type: number;
  readonly member: bigint;
}

/** raftpb.ConfChangeType */
export const changeTypes = { addVoter: 0, remove: 1, update: 2, addLearner: 3 } as const;
/** raftpb.EntryType: 0 is a client's write. etcd does not use type 2. */
const membershipEntry = 1;

/** Returns the membership change in a log entry; null for any other entry. */
export function parseMembershipChange({ data }: LogRecord): LoggedChange | null {
  const entry = fieldsOf(data);
  if (numberIn(entry, Entry.type) !== membershipEntry) return null;
  const change = fieldsOf(bytesIn(entry, Entry.data));
  return {
    index: numberIn(entry, Entry.index),
    type: numberIn(change, ConfChange.type),
    member: idIn(change, ConfChange.nodeId),
  };
}

/**
 * Returns the member that publishes its name and client URLs with this entry, as each does at its start; null for any
 * other request. Up to 3.5, that is a request of the v2 API (etcd: etcdserver/server.go, publish and publishV3).
 */
export function parseStartedMember({ data }: LogRecord): bigint | null {
  // Saves parsing most entries of a long log.
  if (!data.includes('://')) return null;
  try {
    const request = fieldsOf(bytesIn(fieldsOf(data), Entry.data));
    if (request[InternalRaftRequest.clusterMemberAttrSet] !== undefined)
      return idIn(
        fieldsOf(bytesIn(request, InternalRaftRequest.clusterMemberAttrSet)),
        ClusterMemberAttrSetRequest.memberId,
      );
    const [, id] =
      /^\/0\/members\/([\da-f]+)\/attributes$/.exec(String(bytesIn(v2RequestIn(request), Request.path))) ?? [];
    return id === undefined ? null : BigInt(`0x${id}`);
  } catch {
    // The request has another form.
    return null;
  }
}

/** Returns whether a log entry grants a lease. */
export function grantsLease({ data }: LogRecord): boolean {
  const entry = fieldsOf(data);
  if (numberIn(entry, Entry.type) === membershipEntry) return false;
  return fieldsOf(bytesIn(entry, Entry.data))[InternalRaftRequest.leaseGrant] !== undefined;
}

/** Returns the configuration after these changes, as if etcd had refused none of them. */
export function applyMembershipChanges(before: Configuration, changes: readonly LoggedChange[]): Configuration {
  const voters = new Set(before.voters);
  const learners = new Set(before.learners);
  for (const { type, member } of changes) {
    if (type === changeTypes.update) continue;
    voters.delete(member);
    learners.delete(member);
    if (type === changeTypes.addVoter) voters.add(member);
    if (type === changeTypes.addLearner) learners.add(member);
  }
  return { voters, learners };
}

export interface SoleMember {
  readonly member: bigint;
  readonly peerUrl: string;
  /** Term of the entries, and index of the last entry before them. */
  readonly term: number;
  readonly lastIndex: number;
}

/**
 * Returns entries that remove all other members, and then set the member's peer URL, which a removed one may have had.
 * @throws Error if the member is not in the configuration
 */
export function buildSoleMemberEntries({ voters, learners }: Configuration, sole: SoleMember): LogRecord[] {
  const { member, peerUrl, term, lastIndex } = sole;
  const attributes = `"id":${member},"peerURLs":[${JSON.stringify(peerUrl)}]`;
  if (!voters.has(member) && !learners.has(member))
    throw new Error(`the member ${member.toString(16)} was removed from its cluster`);
  const others = [...voters, ...learners].filter((id) => id !== member);
  const changes = [
    // Comes first, since raft panics without a voter.
    ...(learners.has(member)
      ? [{ type: changeTypes.addVoter, nodeId: member, context: encodeAttributes(`${attributes},"isPromote":true`) }]
      : []),
    ...others.map((id) => ({ type: changeTypes.remove, nodeId: id })),
    { type: changeTypes.update, nodeId: member, context: encodeAttributes(attributes) },
  ];
  return changes.map((change, at) =>
    buildEntry(membershipEntry, { term, index: lastIndex + 1 + at }, messageOf(ConfChange, { id: 0, ...change })),
  );
}

/** Returns the entry that disables auth, from 3.0 on. */
export function buildDisableAuthEntry(place: EntryPlace): LogRecord {
  return buildRootEntry(place, messageOf(InternalRaftRequest, { authDisable: Buffer.alloc(0) }));
}

/** Returns the entry that revokes a lease and deletes its keys. */
export function buildRevokeLeaseEntry(place: EntryPlace, id: bigint): LogRecord {
  return buildRootEntry(place, messageOf(InternalRaftRequest, { leaseRevoke: messageOf(LeaseRevokeRequest, { id }) }));
}

/** Returns the entry that raises or disarms an alarm, from the result of `encodeAlarmRequest`. */
export function buildAlarmEntry(place: EntryPlace, alarm: Buffer): LogRecord {
  return buildRootEntry(place, messageOf(InternalRaftRequest, { alarm }));
}

/** Returns the entry of a request by `root`. While auth is on, the user `root` exists and has all permissions. */
function buildRootEntry(place: EntryPlace, request: Buffer): LogRecord {
  const header = messageOf(RequestHeader, { username: Buffer.from('root'), authRevision: Number.MAX_SAFE_INTEGER });
  return buildEntry(0, place, Buffer.concat([messageOf(InternalRaftRequest, { header }), request]));
}

function buildEntry(type: number, place: EntryPlace, data: Buffer): LogRecord {
  return { kind: recordKinds.entry, data: messageOf(Entry, { type, ...place, data }) };
}

/** Returns a member's attributes as JSON. etcd expects ids as 64-bit numbers, which JSON.stringify cannot write. */
function encodeAttributes(attributes: string): Buffer {
  return Buffer.from(`{${attributes}}`);
}
