/** Reads how large the data in a backup is once it is unpacked. */
import type { LastBackup } from '#model/data/backups.ts';
import { type DataSize, sizeOfBackup } from '#model/data/volumeSpace.ts';
import { readDatabaseBytes } from '../../../agent/host/packedSize.ts';
import { openObject } from '../../aws/objects.ts';

/**
 * Returns the least size of the data. Backups from before 1.1 and copies of members do not record the size of their
 * database, and etcd's free pages compress to nearly nothing.
 * @param bucket default: the cluster's bucket
 */
export async function readLeastSize(
  backup: Pick<LastBackup, 'key' | 'bytes' | 'databaseBytes'>,
  bucket?: string,
): Promise<DataSize> {
  if (backup.databaseBytes !== undefined) return sizeOfBackup(backup);
  try {
    return sizeOfBackup({ ...backup, databaseBytes: await readDatabaseBytes(await openObject(backup.key, bucket)) });
  } catch {
    // The packed size is a lower bound too. The restore reports an object that cannot be read.
    return sizeOfBackup(backup);
  }
}
