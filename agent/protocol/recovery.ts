/** The commands of RecoverCluster and RestoreKeys, with input and result. */

import * as v from 'valibot';
import type { KeyOutcome, PutOptions } from '#model/data/restoredKeys.ts';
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

/** Numbers of keys. */
export interface PutKeys extends Readonly<Partial<Record<KeyOutcome, number>>> {
  /** 0 in a dry run. */
  readonly written: number;
  readonly skipped: number;
  /** In how many transactions the keys were written. Absent in a dry run, and from agents up to 1.4. */
  readonly transactions?: number;
  /** The first keys that are overwritten or kept, as text. */
  readonly differing?: readonly string[];
  /** Only in a dry run with `onlyMissing`: the first keys that would be created, as text. */
  readonly missing?: readonly string[];
  readonly dryRun?: true;
  /** Only in a dry run: what the keys need, and what is free. */
  readonly space?: Space;
  /** Only in a dry run: why the keys would be refused, or may not fit. */
  readonly warnings?: readonly string[];
}
