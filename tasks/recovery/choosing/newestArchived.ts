/** Reads the newest state of the archive for a recovery that can have other sources, and why it lacks writes. */
import type { ArchiveRecord } from '#model/formats/archive.ts';
import type { ArchiveRefusal } from '#model/record/recoveryRecord.ts';
import { Fault } from '#model/reports/faults.ts';
import { describeError } from '../../../agent/host/errors.ts';
import type { Flaw } from '../decide/trust.ts';
import { type ChosenState, findState, type StateOptions } from './chooseState.ts';
import { NoUsableBackup } from './missingState.ts';
import { readFlaw } from './trustedState.ts';

export interface NewestArchived {
  /** Null if none can be restored. */
  readonly state: ChosenState | null;
  /** Why that state ends before the archive's last write. */
  readonly flaw: Flaw | null;
  /** The flaw, or why there is no state, as the beginning of a message; null if the archive is sound. */
  readonly problem: string | null;
  /** Key of the object that has the problem, if it is known. */
  readonly damagedObject?: string | undefined;
  /** A sentence that says what would save the writes that only the archive knows of. */
  readonly remedy: string;
}

const remedy =
  'If an object was deleted or replaced, restore it: the bucket keeps it for 7 days (docs/runbook.md#writes-lost)';

/**
 * @param record the item `archive`, read before this call
 * @throws Fault as `findState`, unless `isOptional` is set
 */
export async function readNewestArchived(
  record: ArchiveRecord | null,
  { isOptional, ...options }: StateOptions,
): Promise<NewestArchived> {
  try {
    return await judgeNewestState(await findState(null, options), record);
  } catch (error) {
    if (!isOptional || !(error instanceof Fault)) throw error;
    if (!(error instanceof NoUsableBackup)) return withoutState(describeError(error));
    const earlier = error.earlierAt === null ? '' : `. The archive also has the state of ${error.earlierAt}`;
    return { ...withoutState(error.problem), damagedObject: error.key, remedy: `${remedy}${earlier}` };
  }
}

/** @param record as above; null for another cluster's archive */
export async function judgeNewestState(
  state: ChosenState | null,
  record: ArchiveRecord | null,
): Promise<NewestArchived> {
  if (state === null) return withoutState('the bucket has no backup');
  const found = await readFlaw(state, record, { isStrict: true });
  // After the flaw `replaced`, the data with which the last recovery started is a source as well.
  const flaw = found?.kind === 'incomplete' ? found : null;
  return { state, flaw, problem: found?.problem ?? null, damagedObject: state.damagedObject, remedy };
}

/** Returns null without a refusal. */
export function withoutRefused(refusal: ArchiveRefusal | undefined): NewestArchived | null {
  return refusal === undefined ? null : { ...withoutState(refusal.problem), remedy: refusal.remedy };
}

export function withoutState(problem: string): NewestArchived {
  return { state: null, flaw: null, problem, remedy };
}
