/** Reads the hash of a member's keys with `Maintenance/HashKV`, which exists from 3.3 on. */
import { Compacted, type DataHash } from '#model/data/memberData.ts';
import { requireSuccess } from './etcdAnswers.ts';
import { callEtcd } from './etcdCall.ts';
import { healthPrefix } from './etcdClient.ts';

interface Member {
  readonly address: string;
  readonly version: string;
}

const compactedRefusal = /has been compacted/;

/**
 * Returns whether the member was compacted at this revision or a later one. It then rejects a read of the one before.
 * @throws Error if that is unknown
 */
export async function isCompactedAt(
  { address, version }: Member,
  revision: number,
  timeoutMs: number,
): Promise<boolean> {
  const body = { key: btoa(healthPrefix), revision: revision - 1, serializable: true };
  const answer = await callEtcd({ address, version, path: '/kv/range', body, timeoutMs });
  if (compactedRefusal.test(answer.body)) return true;
  requireSuccess(answer, '/kv/range');
  return false;
}

/**
 * Returns the hash of all revisions up to this one. The member reads its whole database and applies no entries
 * meanwhile (mvcc: HashByRev holds the lock of the read transaction; measured: 30 ms for 100 MB).
 * @throws Compacted for a compacted revision. From 3.5 on, etcd then reads nothing, and returns the hash that it has
 * cached during the compaction (mvcc/hash.go: HashByRev). The response does not show that
 * @throws Error if etcd rejects the call, for example for an unknown revision, or does not answer before the deadline
 */
export async function readHash(member: Member, revision: number, timeoutMs: number): Promise<DataHash> {
  const { address, version } = member;
  const path = '/maintenance/hashkv';
  const { status, body } = await callEtcd({ address, version, path, body: { revision }, timeoutMs });
  if (status === 200 ? await isCompactedAt(member, revision, timeoutMs) : compactedRefusal.test(body))
    throw new Compacted(`revision ${revision} is compacted`);
  if (status !== 200) throw new Error(`${path}: ${status} ${body.slice(0, 200)}`);
  const { hash = 0, compact_revision = 0 } = JSON.parse(body) as { hash?: string; compact_revision?: string };
  // -1 if nothing was ever compacted.
  return { hash: Number(hash), compactRevision: Number(BigInt.asIntN(64, BigInt(compact_revision))) };
}
