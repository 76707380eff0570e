/** The bucket `lease` of etcd's database. */
import { readBucketValues } from '../bbolt/database.ts';
import { fieldsOf, numberIn } from '../protobuf/wire.ts';

export interface Lease {
  /** Unsigned. */
  readonly id: bigint;
  /** As granted. */
  readonly ttlSeconds: number;
}

/** Field numbers of leasepb.Lease. */
const ofLease = { ttl: 2 } as const;

/** Returns the leases, each of which is stored under its id, big-endian. Throws like `readBucketValues`. */
export function readLeases(database: string): readonly Lease[] {
  return readBucketValues(database, 'lease').map(({ key, value }) => ({
    id: key.readBigUInt64BE(),
    ttlSeconds: numberIn(fieldsOf(value), ofLease.ttl),
  }));
}
