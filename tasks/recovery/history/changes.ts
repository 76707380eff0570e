/**
 * Finds the changes of a period by replaying the log over the backup before it. Once the state is unknown, requests
 * count as attempted until the next backup.
 */
import { farApartMs } from '#model/data/timeline.ts';
import type { ArchivedBackupKey } from '#model/formats/archive.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { applyEntry, type Change } from '#storage/apply/apply.ts';
import { isOneKey } from '#storage/apply/requests.ts';
import { readState, type State } from '#storage/apply/state.ts';
import type { KeySpace } from '#storage/mvcc/keySpace.ts';
import { healthPrefix, v2Folder } from '../../../agent/clients/etcd/etcdClient.ts';
import { describeError } from '../../../agent/host/errors.ts';
import { isDenied } from '../../aws/granted.ts';
import { type Bucket, listBackups, readDescription } from './bucket.ts';
import { type Note, type Period, readLog, type Stretch } from './log.ts';

export interface Source {
  readonly bucket: Bucket;
  showStep?(step: Step): void;
}

export type Step =
  | { readonly kind: 'list' }
  | { readonly kind: 'backup'; readonly atMs: number; readonly bytes: number }
  | { readonly kind: 'log'; readonly atMs: number; readonly percent: number };

export interface Observer {
  /** @param isRestorable whether a backup and an unbroken log lead to the state before the change */
  change(change: Change, when: Stretch, isRestorable: boolean): void;
  /** Gets the changes between the backup and the period. */
  earlierChange?(change: Change, when: Stretch): void;
  note(note: Note): void;
  /** Gets all keys at the beginning of the period, and whenever they are known again. */
  keys?(keys: KeySpace, when: Period): void;
  /** Gets each value that a backup has or a client writes, in their order, also before the period. */
  value?(key: string, value: Buffer): void;
  /** Gets a backup that cannot be read. */
  skipped?(backup: ArchivedBackupKey, error: Error): void;
  /** Called between stretches, so that a slow reader of the output pauses the replay. */
  drained?(): Promise<void>;
  /** Returns whether the replay can end after this stretch. */
  hasEnough?(when: Period): boolean;
}

/** @param usable the backups from which the replay may begin, the oldest first. Default: all */
export async function readChanges(
  source: Source,
  period: Period,
  observer: Observer,
  usable?: readonly ArchivedBackupKey[],
): Promise<void> {
  source.showStep?.({ kind: 'list' });
  const backups = usable ?? (await listBackups(source.bucket));
  const replay = new Replay(source, backups, period, observer);
  let beganMs: number | undefined;
  for await (const read of readLog(source.bucket, backups, period)) {
    if (read.kind !== 'entries') {
      replay.interrupt();
      observer.note(read);
      continue;
    }
    await replay.apply(read);
    await observer.drained?.();
    if (observer.hasEnough?.(read)) break;
    beganMs ??= read.fromMs;
    const percent = Math.floor((100 * (read.fromMs - beganMs)) / (period.toMs - beganMs));
    source.showStep?.({ kind: 'log', atMs: read.toMs, percent });
  }
  replay.interrupt();
}

/**
 * Reports the writes that clients have requested in a period. That needs no replay, but their outcomes are unknown. It
 * is only a preview of `readChanges`, which also reports what the archive lacks.
 */
export async function readRequests(
  { bucket }: Source,
  period: Period,
  report: (change: Change, when: Period) => void,
): Promise<void> {
  for await (const read of readLog(bucket, await listBackups(bucket), period, 'period')) {
    if (read.kind !== 'entries' || read.toMs <= period.fromMs) continue;
    for (const entry of read.entries)
      applyEntry(null, entry, (change) => isHealthCheck(change) || report(change, read));
  }
}

/**
 * Interval between two comparisons of the revisions. The revision of a mark can be that of a later entry, or lag while
 * etcd is busy, but not by this long.
 */
export const compareEveryMs = 10_000;
const noBackup = 'the archive has no backup from which this part of the WAL can be replayed';

/** The agents check their members with writes. */
const isHealthCheck = ({ key, write, isV2 }: Change) =>
  key.startsWith(isV2 ? v2Folder : healthPrefix) && (write === null || isOneKey(write));

class Replay {
  readonly #source: Source;
  readonly #backups: readonly ArchivedBackupKey[];
  readonly #period: Period;
  readonly #observer: Observer;
  #state: State | null = null;
  #whyUnknown = noBackup;
  /** The note for the entries since the state is unknown. */
  #attemptedNote: Note | null = null;
  /** The state whose keys the observer has received. */
  #announcedState: State | null = null;
  #lastStretch: Stretch | null = null;
  /** When the first backup of this unbroken log was complete. */
  #restorableFromMs = Number.POSITIVE_INFINITY;
  /** When the backup began from which the state is replayed. */
  #loadedBackupMs = 0;
  #lastComparison: { readonly atMs: number; readonly reported: number; readonly replayed: number } | null = null;

  constructor(source: Source, backups: readonly ArchivedBackupKey[], period: Period, observer: Observer) {
    this.#source = source;
    this.#backups = backups;
    this.#period = period;
    this.#observer = observer;
  }

  /** Forgets all that depends on an unbroken log. */
  interrupt(): void {
    this.#forgetState(noBackup);
    this.#endAttemptedNote();
    this.#restorableFromMs = Number.POSITIVE_INFINITY;
  }

  async apply(stretch: Stretch): Promise<void> {
    const { archive, first, entries, fromMs, toMs } = stretch;
    if (this.#lastStretch?.archive !== archive || this.#lastStretch.first + this.#lastStretch.entries.length !== first)
      this.interrupt();
    this.#lastStretch = stretch;
    const isInPeriod = toMs > this.#period.fromMs;
    let needsNote = toMs - fromMs > farApartMs;
    const report = (change: Change) => {
      this.#passValue(change);
      if (isHealthCheck(change)) return;
      if (!isInPeriod) return this.#observer.earlierChange?.(change, stretch);
      if (needsNote) this.#observer.note({ kind: 'untimed', fromMs, toMs });
      needsNote = false;
      this.#observer.change(change, stretch, fromMs >= this.#restorableFromMs);
    };
    const backups = this.#backups.filter(
      (one) => one.from >= first - 1 && one.from < first + entries.length && one.archive === archive,
    );
    for (const [at, entry] of entries.entries()) {
      const backup = this.#state === null && backups.find(({ from }) => from + 1 === first + at);
      if (backup) await this.#loadBackup(backup);
      // The backup has the entries that were applied while it began.
      const state = this.#state !== null && first + at > this.#state.index ? this.#state : null;
      if (isInPeriod) this.#announceState(state, stretch);
      if (applyEntry(state, entry, report)) continue;
      this.#forgetState(`the archive does not determine the outcome of entry ${first + at}`);
      if (isInPeriod) this.#announceState(null, stretch);
    }
    this.#compareRevisions(stretch);
  }

  #passValue({ outcome, key, write }: Change): void {
    if (outcome === 'applied' && write?.kind === 'put' && write.value !== null)
      this.#observer.value?.(key, write.value);
  }

  /** Gives the observer the keys of a new state, or extends the note that the outcomes are unknown. */
  #announceState(state: State | null, { fromMs, toMs }: Period): void {
    if (state === null)
      this.#attemptedNote = {
        kind: 'attempted',
        fromMs: this.#attemptedNote?.fromMs ?? fromMs,
        toMs,
        reason: this.#whyUnknown,
      };
    if (state === null || state === this.#announcedState) return;
    this.#endAttemptedNote();
    this.#announcedState = state;
    this.#observer.keys?.(state.keys, { fromMs, toMs });
  }

  #endAttemptedNote(): void {
    if (this.#attemptedNote !== null) this.#observer.note(this.#attemptedNote);
    this.#attemptedNote = null;
  }

  #forgetState(why: string): void {
    this.#state?.keys.close();
    this.#state = null;
    this.#announcedState = null;
    this.#lastComparison = null;
    this.#whyUnknown = why;
  }

  async #loadBackup(backup: ArchivedBackupKey): Promise<void> {
    const { bucket, showStep } = this.#source;
    try {
      const described = await readDescription(bucket, backup);
      showStep?.({ kind: 'backup', atMs: backup.beganMs, bytes: described.bytes });
      if (compareVersions(described.etcdVersion, '3.2.0') < 0) this.#forgetState('a replay needs etcd 3.2 or later');
      else
        this.#state = await bucket.withDatabase(described, (file) =>
          readState(file, backup.from, (key, _, value) => this.#observer.value?.(key, value)),
        );
      this.#restorableFromMs = Math.min(this.#restorableFromMs, backup.atMs);
      this.#loadedBackupMs = backup.beganMs;
    } catch (error) {
      // That says nothing about this backup, and the log would be denied too.
      if (isDenied(error as Error)) throw error;
      this.#forgetState(describeError(error));
      this.#observer.skipped?.(backup, error as Error);
    }
  }

  /** Checks the replay against the revisions that etcd has reported. */
  #compareRevisions({ toMs: atMs, revision: reported }: Stretch): void {
    const replayed = this.#state?.revision;
    const before = this.#lastComparison;
    if (!reported || replayed === undefined || atMs - (before?.atMs ?? 0) < compareEveryMs) return;
    this.#lastComparison = { atMs, reported, replayed };
    if (before === null || (before.reported <= replayed && before.replayed <= reported)) return;
    const reason = `the replay reached revision ${replayed}, but etcd reported ${reported}`;
    if (atMs > this.#period.fromMs)
      this.#observer.note({ kind: 'diverged', fromMs: this.#loadedBackupMs, toMs: atMs, reason });
    this.#forgetState(reason);
  }
}
