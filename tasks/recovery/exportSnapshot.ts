/** Writes a state of the archive in the format of `etcdctl snapshot save`. */
import { stat } from 'node:fs/promises';
import { Fault } from '#model/reports/faults.ts';
import { factsOf, needsV2Flag, servesV2Api } from '#model/versions/minors.ts';
import { appendChecksum, databaseIn } from '../../agent/restore/database.ts';
import { hasV2Keys } from '../../agent/restore/raiseRevisions.ts';
import type { ArchivedState } from './decide/archivedState.ts';
import { locateData, withRestoredData } from './restored.ts';
import { largestUploadBytes, uploadFile } from './workspace.ts';

/**
 * Stores the database of a state in the bucket, with its users and with auth as it was.
 * @param until raft index of the last entry; null: all entries
 * @throws Fault `PreflightFailed` if such a file cannot hold the state
 */
export async function exportSnapshot(state: ArchivedState, until: number | null, object: string) {
  const { data } = await locateData(state, until);
  const { version } = data;
  const refusal = (why: string) => new Fault('PreflightFailed', `no snapshot file was written: ${why}`);
  if (factsOf(version).dataApi === 'v2')
    throw refusal(`etcd ${version} has only the v2 API, whose keys it cannot hold`);
  // The store has its v2 keys also while the members do not serve them.
  const v2Api = needsV2Flag(version);
  return withRestoredData({ ...data, v2Api, keepsAuth: true }, async ({ run, dataDir }) => {
    // The database has all entries of the log once etcd has applied them, and has stopped.
    if (await run(async (address) => servesV2Api(version, v2Api) && hasV2Keys(address, dataDir)))
      throw refusal('the state has keys of the v2 API, which it cannot hold. Clone the cluster instead');
    const database = databaseIn(dataDir);
    await appendChecksum(database);
    const { size: bytes } = await stat(database);
    if (bytes > largestUploadBytes)
      throw refusal('the database has more than 5 GB. Run etcdctl snapshot save on a clone');
    await uploadFile(object, database);
    return { bytes, etcdVersion: version };
  });
}
