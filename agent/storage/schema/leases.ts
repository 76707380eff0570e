/** The bucket `lease` of etcd's database. */

import { readBucketValues } from '../bbolt/database.ts';
import { Lease } from '../protobuf/messages.ts';
import { fieldsOf, numberIn } from '../protobuf/wire.ts';

export interface StoredLease {
  /** Unsigned. */
  readonly id: bigint;
  /** As granted. */
  readonly ttlSeconds: number;
}

/** Returns the leases, each of which is stored under its id, big-endian. Throws like `readBucketValues`. */
export function readLeases(database: string): readonly StoredLease[] {
  return readBucketValues(database, 'lease').map(({ key, value }) => ({
    id: key.readBigUInt64BE(),
    ttlSeconds: numberIn(fieldsOf(value), Lease.ttl),
  }));
}
