/**
 * Writes restored keys in transactions, each of them at most once.
 *
 * A comparison of the key alone cannot ensure that: a key that a client deletes after the first try looks as if that try
 * had failed. So each transaction also advances a progress key, on the condition that no other has. The progress key
 * outlasts a restart of the agent, and is deleted at the end.
 */
import { hash } from 'node:crypto';
import { type KeyOutcome, keepsCurrent, type PutOptions } from '#model/data/restoredKeys.ts';
import { healthPrefix } from '../../clients/etcd/etcdClient.ts';
import { createKey, hasLease, type KeyServer, putKey, readKey } from '../../clients/etcd/etcdKeys.ts';
import {
  commitPuts,
  deleteKey,
  ifTooLarge,
  measurePut,
  type TransactionLimits,
  wasWrittenIn,
} from '../../clients/etcd/etcdTransactions.ts';
import { type FileKey, readsAtOnce } from './keysFile.ts';
import type { Retry } from './retries.ts';

export interface Compared extends FileKey {
  readonly outcome: KeyOutcome;
  /** The revision of the key's last write when it was compared; `0`: it was missing. */
  readonly modified: string;
}

interface Progress {
  /** Of the last transaction; `0`: there was none. */
  readonly revision: string;
  /** Position of the first key that no transaction has had. */
  readonly next: number;
  readonly transactions: number;
  /** The least `measurePut` of the keys that were left out for their size. Absent: there is none. */
  readonly leftOutBytes?: number | undefined;
}

interface WriterParts {
  readonly place: KeyServer;
  readonly limits: TransactionLimits;
  readonly options: PutOptions;
  readonly retry: Retry;
}

type Report = (key: Compared) => void;

export interface KeyWriter {
  /** Returns the outcome of a key that differs, if an earlier attempt of this execution has dealt with it; otherwise null. */
  findEarlierOutcome(key: FileKey): KeyOutcome | null;
  /** Notes that a key is not written because of its size, so that a later attempt does not count it as done. */
  leaveOut(key: FileKey): void;
  /**
   * Writes keys in one transaction.
   * @param report gets each key with its outcome
   * @returns the keys that are left, because etcd has rejected the transaction as too large
   */
  write(keys: readonly Compared[], report: Report): Promise<readonly Compared[]>;
  countTransactions(): number;
  /** Deletes the progress key, unless another agent has taken over. Throws etcd's message. */
  end(): Promise<void>;
}

/** @param object of the keys in the bucket, which identifies the execution */
export async function openKeyWriter(object: string, parts: WriterParts): Promise<KeyWriter> {
  const { place, limits, options, retry } = parts;
  const progressKey = btoa(`${healthPrefix}restore/${hash('sha256', object).slice(0, 16)}`);
  let progress = await retry(readProgress);
  let { leftOutBytes } = progress;
  let singleWrites = 0;

  async function readProgress(): Promise<Progress> {
    const stored = await readKey(place, progressKey);
    if (stored === null) return { revision: '0', next: 0, transactions: 0 };
    return { ...JSON.parse(atob(stored.value ?? '')), revision: stored.mod_revision };
  }

  /** The first try overwrites as the operator has asked. A repetition writes only keys that are as they were compared. */
  const isConditional = ({ restored }: Compared, isRepeated: boolean) => isRepeated || keepsCurrent(restored, options);

  async function commit(keys: readonly Compared[], isRepeated: boolean) {
    const reached = { next: (keys.at(-1)?.position ?? 0) + 1, transactions: progress.transactions + 1, leftOutBytes };
    const guard = { key: progressKey, value: btoa(JSON.stringify(reached)), ifModified: progress.revision };
    const puts = keys.map((one) => ({
      ...one.restored,
      ...(isConditional(one, isRepeated) && { ifModified: one.modified }),
    }));
    const answer = await commitPuts(place, guard, puts, limits);
    if (typeof answer === 'string') return answer;
    progress = { ...reached, revision: answer.revision };
    return keys.map((one, at): Compared => (answer.areWritten[at] ? one : { ...one, outcome: 'kept' }));
  }

  /** Returns what has become of a key of a refused transaction; null if it is still to be written. */
  async function findOutcome(one: Compared, now: Progress, isRepeated: boolean): Promise<KeyOutcome | null> {
    const { key, lease } = one.restored;
    if (one.position < now.next) return (await wasWrittenIn(place, key, now.revision)) ? one.outcome : 'kept';
    if (isConditional(one, isRepeated) && ((await readKey(place, key))?.mod_revision ?? '0') !== one.modified)
      return 'kept';
    return lease === undefined || (await hasLease(place, lease)) ? null : 'skipped';
  }

  /** Reports the keys of a refused transaction that have an outcome, and returns the others. */
  async function selectDue(keys: readonly Compared[], isRepeated: boolean, report: Report) {
    const now = await retry(readProgress);
    if (now.transactions < progress.transactions) throw new Error(`the key ${atob(progressKey)} was deleted`);
    const outcomes: (KeyOutcome | null)[] = [];
    for (let at = 0; at < keys.length; at += readsAtOnce) {
      const some = keys.slice(at, at + readsAtOnce);
      outcomes.push(...(await retry(() => Promise.all(some.map((one) => findOutcome(one, now, isRepeated))))));
    }
    progress = now;
    for (const [at, outcome] of outcomes.entries())
      if (outcome !== null) report({ ...(keys[at] as Compared), outcome });
    return keys.filter((_, at) => outcomes[at] === null);
  }

  function leaveOut({ restored }: FileKey): void {
    leftOutBytes = Math.min(leftOutBytes ?? Number.POSITIVE_INFINITY, measurePut(restored));
  }

  /** For a value that leaves no room for the progress key in a request. So it has only one try. */
  async function writeAlone(one: Compared, isRepeated: boolean): Promise<Compared> {
    const outcomes = { created: one.outcome, exists: 'kept', leaseEnded: 'skipped' } as const;
    // Such a value leaves no room for a comparison either, so a read shows whether a repetition may overwrite.
    const isAsCompared = isRepeated && (await readKey(place, one.restored.key))?.mod_revision === one.modified;
    const writing = isConditional(one, isRepeated && !isAsCompared)
      ? createKey(place, one.restored).then((answer) => outcomes[answer])
      : putKey(place, one.restored).then(() => one.outcome);
    const outcome = await writing.catch(ifTooLarge('tooLarge'));
    if (outcome === 'tooLarge') leaveOut(one);
    else singleWrites++;
    return { ...one, outcome };
  }

  return {
    findEarlierOutcome({ position, restored }) {
      if (position >= progress.next) return null;
      // A smaller key was written, and a client has changed it since.
      return measurePut(restored) >= (leftOutBytes ?? Number.POSITIVE_INFINITY) ? 'tooLarge' : 'kept';
    },
    leaveOut,
    async write(keys, report) {
      let isRepeated = false;
      const noteFailure = (error: Error) => {
        isRepeated = true;
        throw error;
      };
      for (let due = keys; due.length > 0; due = await selectDue(due, isRepeated, report)) {
        const answer = await retry(() => commit(due, isRepeated).catch(noteFailure));
        if (answer === 'refused') continue;
        if (answer !== 'tooLarge') answer.forEach(report);
        else if (due.length === 1) report(await writeAlone(due[0] as Compared, isRepeated));
        else return due;
        break;
      }
      return [];
    },
    countTransactions: () => progress.transactions + singleWrites,
    async end() {
      if (progress.revision !== '0' && (await readProgress()).revision === progress.revision)
        await deleteKey(place, progressKey);
    },
  };
}
