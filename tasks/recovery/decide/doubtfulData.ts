/**
 * Decides whether data that is known to be doubtful may leave the archive: for reads, exports, undos, recoveries and
 * clones. Pure.
 */
import type { ArchiveRefusal } from '#model/record/recoveryRecord.ts';
import { Fault } from '#model/reports/faults.ts';

/** The values of `ignore` that accept a doubtful backup, and a replay that differs. */
export const doubtKinds = ['doubtful', 'replay'] as const;

export interface Doubt {
  readonly kind: (typeof doubtKinds)[number];
  /** Why the data can be wrong, as the beginning of a message. */
  readonly text: string;
  /** ISO 8601: the newest earlier state without this doubt; null: the archive has none. */
  readonly soundAt: string | null;
}

export class DoubtfulData extends Fault {
  /** For a recovery that takes a member's data instead. */
  readonly refusal: ArchiveRefusal;

  constructor(problem: string, soundAt: string | undefined, ignore: readonly string[]) {
    const sound = soundAt ? `For the newest sound state, use "to": "${soundAt}"` : 'No earlier state is sound';
    const override = `add "ignore": [${ignore.map((word) => `"${word}"`).join(', ')}]`;
    super('PreflightFailed', `${problem}. ${sound}. To use the doubtful data anyway, ${override}`);
    this.refusal = {
      problem: `the archive is not used (${problem})`,
      remedy: `To use the archived data anyway, ${override}`,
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
