/** Decides what RestoreKeys does with each key. Pure. */

export interface PutOptions {
  /** Leaves keys that exist as they are. */
  readonly onlyMissing?: boolean;
  /** Also restores keys that had a lease, and overwrites keys that have one now. */
  readonly withLeases?: boolean;
  /** Only compares. */
  readonly dryRun?: boolean;
  /** `space`: begins although not all keys fit, and leaves less of the quota to other clients. */
  readonly ignore?: readonly 'space'[];
}

export type KeyOutcome =
  | 'created'
  | 'overwritten'
  /** The cluster has the restored value. */
  | 'unchanged'
  /** The cluster has another value or a lease, which stays. */
  | 'kept'
  /** It had a lease, and `withLeases` is not set or the lease has ended. */
  | 'skipped'
  /** etcd rejects the request that would write it. */
  | 'tooLarge';

/** The fields of the result that name keys. */
export type KeyList =
  /** Only in a dry run with `onlyMissing`: keys that would be created. */
  | 'missing'
  /** Overwritten or kept. */
  | 'differing'
  | 'skippedKeys'
  | 'tooLargeKeys';

interface Content {
  /** base64 */
  readonly value?: string;
  readonly lease?: string;
}

/**
 * Returns whether the key may only be created. A key with a lease can be a lock, which another client holds by now.
 */
export function keepsCurrent(restored: Content, { onlyMissing = false }: PutOptions): boolean {
  return onlyMissing || restored.lease !== undefined;
}

/** Returns what happens to a key that the cluster has. */
export function decideKeyOutcome(current: Content, restored: Content, options: PutOptions): KeyOutcome {
  if ((current.value ?? '') === (restored.value ?? '') && current.lease === restored.lease) return 'unchanged';
  // The write would detach the lease, so a lock or a registration would outlive its owner.
  if (current.lease !== undefined && !options.withLeases) return 'kept';
  return keepsCurrent(restored, options) ? 'kept' : 'overwritten';
}

/** Each write takes space in the history, also that of a value which is already right. */
export function needsWrite(outcome: KeyOutcome): boolean {
  return outcome === 'created' || outcome === 'overwritten';
}
