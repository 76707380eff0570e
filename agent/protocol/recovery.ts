/** The commands of RecoverCluster and RestoreKeys, with input and result. */

import * as v from 'valibot';
import type { KeyList, KeyOutcome, PutOptions } from '#model/data/restoredKeys.ts';
import type { Space } from '#model/data/spaceForKeys.ts';
import type { StoredMemberData } from '#model/record/recoveryRecord.ts';
import { type Declarations, type FieldsOf, matching, option, returns, timeoutMs } from './declaration.ts';

const putOptions = {
  onlyMissing: option,
  withLeases: option,
  dryRun: option,
  ignore: v.exactOptional(v.pipe(v.array(v.literal('space', 'space'), 'a list'), v.readonly())),
} satisfies FieldsOf<PutOptions>;

export const recoveryCommands = {
  /**
   * Stops etcd and uploads its data, so that RecoverCluster can replace this member. etcd stays down while it holds the
   * lock.
   */
  storeMemberData: { input: { timeoutMs }, result: returns<StoredMemberData | null>(), needsLock: true },
  /** Writes the keys in an object of the bucket, or compares them with the cluster. */
  putKeys: {
    input: { object: matching(/^data\/[\w./-]{1,300}$/, 'a key that begins with data/'), ...putOptions },
    result: returns<PutKeys>(),
  },
} satisfies Declarations;

/**
 * The first keys of each list, as text, with long ones shortened. A list with a key that is not UTF-8 also has the same
 * keys in base64. Agents up to 2.0 have only `missing` and `differing`.
 */
export type NamedKeys = Readonly<Partial<Record<KeyList | `${KeyList}Base64`, readonly string[]>>>;

/** Numbers of keys. `tooLarge` is absent if there is none. */
export interface PutKeys extends Readonly<Partial<Record<KeyOutcome, number>>>, NamedKeys {
  /** 0 in a dry run. */
  readonly written: number;
  readonly skipped: number;
  /** In how many transactions the keys were written. Absent in a dry run. */
  readonly transactions?: number;
  /** Only if the option was set, so that the leases of the skipped keys have ended. */
  readonly withLeases?: true;
  /** The `maxRequestBytes` with which the keys that are too large can be written. Absent if that setting cannot have it. */
  readonly neededRequestBytes?: number;
  readonly dryRun?: true;
  /** Only in a dry run: what the keys need, and what is free. */
  readonly space?: Space;
  /** Only in a dry run: why the keys would be refused, or may not fit. */
  readonly warnings?: readonly string[];
}
