/**
 * Decides whether data that is known to be doubtful may leave the archive: for reads, exports, undos, recoveries and
 * clones. Pure.
 */
import type { ArchiveRefusal } from '#model/record/recoveryRecord.ts';
import { Fault } from '#model/reports/faults.ts';
import { toAmend } from '#model/reports/wayOut.ts';
import { toRestoreEarlier } from './refusalWays.ts';

/** The values of `ignore` that accept a doubtful backup, and a replay that differs. */
export const doubtKinds = ['doubtful', 'replay'] as const;

export interface Doubt {
  readonly kind: (typeof doubtKinds)[number];
  /** Why the data can be wrong, as the beginning of a message. */
  readonly text: string;
  /** ISO 8601: the newest earlier state without this doubt; null: the archive has none. */
  readonly soundAt: string | null;
}

export interface RefusedArchive extends ArchiveRefusal {
  /** With this `ignore`, a request uses the archive anyway. Absent in the record of 2.0. */
  readonly ignore?: readonly string[];
}

export class DoubtfulData extends Fault {
  /** For a recovery that takes a member's data instead. */
  readonly refusal: RefusedArchive;

  constructor(problem: string, soundAt: string | undefined, ignore: readonly string[]) {
    const text = soundAt ? problem : `${problem}. The archive has no earlier state without this problem`;
    const goal = 'restore the newest state without this problem, which lacks the later writes';
    const earlier = soundAt ? [toRestoreEarlier(soundAt, goal)] : [];
    super('PreflightFailed', text, {
      ways: [...earlier, toAmend('use this data although it can be wrong', { ignore })],
    });
    this.refusal = {
      problem: `the archive is not used (${problem})`,
      remedy: 'The archive can still have them (docs/archive.md#doubtful-data)',
      ignore,
    };
  }
}

/**
 * Returns the warnings for doubts that the request accepts.
 * @throws DoubtfulData for any other one
 */
export function judgeDoubts(doubts: readonly Doubt[], ignore: readonly string[] = []): readonly string[] {
  const refused = doubts.filter(({ kind }) => !ignore.includes(kind));
  if (refused.length === 0) return doubts.map(({ text }) => text);
  const [soundAt] = doubts.map((doubt) => doubt.soundAt ?? '').sort();
  const override = new Set([...ignore, ...refused.map(({ kind }) => kind)]);
  throw new DoubtfulData(refused.map(({ text }) => text).join('; '), soundAt, [...override]);
}
