/**
 * Creates the log entries that reduce a lost cluster to one member, as `--force-new-cluster` does (etcd:
 * server/etcdserver/raft.go, createConfigChangeEnts), and set its peer URL.
 */
import { bytesIn, field, fieldsOf, message, numberIn } from './protobuf.ts';
import { type EntryPlace, type LogRecord, recordKinds } from './wal.ts';

/** Member ids in raft's format. */
export interface Configuration {
  readonly voters: ReadonlySet<bigint>;
  readonly learners: ReadonlySet<bigint>;
}

/** raftpb.ConfChange: 1 id, 2 type, 3 member, 4 context. */
export interface LoggedChange {
  readonly index: number;
  readonly type: number;
  readonly member: bigint;
}

/** raftpb.ConfChangeType */
export const changeTypes = { addVoter: 0, remove: 1, update: 2, addLearner: 3 } as const;
/** raftpb.EntryType: 0 is a client's write. etcd does not use type 2. */
const membershipEntry = 1;

/** @returns the membership change in a log entry; null for any other entry */
export function membershipChangeIn({ data }: LogRecord): LoggedChange | null {
  const entry = fieldsOf(data);
  if (numberIn(entry, 1) !== membershipEntry) return null;
  const change = fieldsOf(bytesIn(entry, 4));
  return { index: numberIn(entry, 3), type: numberIn(change, 2), member: BigInt((change[3] as number | bigint) ?? 0) };
}

/** Returns the configuration after these changes. */
export function configurationAfter(before: Configuration, changes: readonly LoggedChange[]): Configuration {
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
export function entriesOfSoleMember({ voters, learners }: Configuration, sole: SoleMember): LogRecord[] {
  const { member, peerUrl, term, lastIndex } = sole;
  const attributes = `"id":${member},"peerURLs":[${JSON.stringify(peerUrl)}]`;
  if (!voters.has(member) && !learners.has(member))
    throw new Error(`the member ${member.toString(16)} was removed from its cluster`);
  const others = [...voters, ...learners].filter((id) => id !== member);
  const changes = [
    // Comes first, since raft panics without a voter.
    ...(learners.has(member)
      ? [message([0, changeTypes.addVoter, member, json(`${attributes},"isPromote":true`)])]
      : []),
    ...others.map((id) => message([0, changeTypes.remove, id, null])),
    message([0, changeTypes.update, member, json(attributes)]),
  ];
  return changes.map((change, at) => ({
    kind: recordKinds.entry,
    data: message([membershipEntry, term, lastIndex + 1 + at, change]),
  }));
}

/** Returns the entry that disables auth, from 3.0 on. etcdserverpb.InternalRaftRequest: 1011. */
export function entryWithoutAuth(place: EntryPlace): LogRecord {
  return entryOfRoot(place, field(1011, Buffer.alloc(0)));
}

/** Returns the entry that revokes a lease and deletes its keys. etcdserverpb.InternalRaftRequest: 9, with 1 id. */
export function entryWithoutLease(place: EntryPlace, id: bigint): LogRecord {
  return entryOfRoot(place, field(9, message([id])));
}

/**
 * While auth is on, the user `root` exists and has all permissions. etcdserverpb.InternalRaftRequest: 100 header (2 user
 * name, 3 revision of the users).
 */
function entryOfRoot({ term, index }: EntryPlace, request: Buffer): LogRecord {
  const header = message([null, Buffer.from('root'), Number.MAX_SAFE_INTEGER]);
  return { kind: recordKinds.entry, data: message([0, term, index, Buffer.concat([field(100, header), request])]) };
}

/** etcd expects ids as 64-bit numbers, which JSON.stringify cannot write. */
function json(attributes: string): Buffer {
  return Buffer.from(`{${attributes}}`);
}
