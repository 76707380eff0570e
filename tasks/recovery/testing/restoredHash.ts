import { join } from 'node:path';
import { Compacted, type DataHash } from '#model/data/memberData.ts';
import { getDatabasePath } from '#storage/bbolt/database.ts';
import { hashOfDatabase } from '#storage/mvcc/hash.ts';
import { readHash } from '../../../agent/clients/etcd/etcdHash.ts';
import type { RestoredEtcd } from '../restoring/restored.ts';

/**
 * Returns the hash of restored data: etcd's own, or at the revision of the last compaction that of its file.
 * @returns null if it was compacted at a later revision
 */
export async function readRestoredHash(
  { address, version, folder }: Pick<RestoredEtcd, 'address' | 'version' | 'folder'>,
  revision: number,
  timeoutMs: number,
): Promise<DataHash | null> {
  const hash = await readHash({ address, version }, revision, timeoutMs).catch(ignoreCompacted);
  return hash ?? hashOfDatabase(getDatabasePath(join(folder, 'data')), revision, false).catch(ignoreCompacted);
}

function ignoreCompacted(error: Error): null {
  if (error instanceof Compacted) return null;
  throw error;
}
