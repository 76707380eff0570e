/** Decides from the comparisons of the members' data whose backups are doubtful, and since when. Pure. */
import type { Doubt } from '../formats/doubts.ts';
import type { KnownMember } from '../rules/knownMembers.ts';
import type { LastBackup } from './backups.ts';
import { type DataVerdict, listDiffering } from './memberData.ts';

/** Times are epoch milliseconds. */
export interface Agreements {
  /** By member id: the beginning of the last comparison that read its data, and in which it agreed with a majority. */
  readonly agreedAtMs: Readonly<Record<string, number>>;
  /** By member id: when it was found to differ, unless it has agreed since. */
  readonly doubtedAtMs: Readonly<Record<string, number>>;
  /** Doubts that have no mark in the bucket yet. They outlast their members. `untilMs` is when they were found. */
  readonly unmarked: readonly Doubt[];
}

/** Item `agreements`. */
export interface AgreementsRecord extends Agreements {
  readonly cluster: string;
  readonly item: 'agreements';
  /** Increases with each write. A write names the token that it replaces. */
  readonly token: number;
}

export const noAgreements: Agreements = { agreedAtMs: {}, doubtedAtMs: {}, unmarked: [] };

export interface ComparisonFacts {
  readonly verdict: DataVerdict;
  readonly members: readonly Pick<KnownMember, 'id' | 'name'>[];
  /** Damage to data that it had already read can be as old as this. */
  readonly beganMs: number;
  readonly endedMs: number;
  readonly lastBackup: Pick<LastBackup, 'lastRevision'> | undefined;
}

/** Returns the agreements after a comparison. Nothing changes for a member without a hash. */
export function updateAgreements(before: Agreements, facts: ComparisonFacts): Agreements {
  const { verdict, members, beganMs, endedMs } = facts;
  const agreeing = verdict.verdict === 'majority' ? verdict.agreeing : [];
  const agreedAtMs = selectListed(before.agreedAtMs, members);
  const doubtedAtMs = selectListed(before.doubtedAtMs, members);
  for (const id of agreeing) {
    if (coversBackups(facts)) agreedAtMs[id] = beganMs;
    // Another agent can have found a difference during this comparison.
    if ((doubtedAtMs[id] ?? 0) < beganMs) delete doubtedAtMs[id];
  }
  let { unmarked } = before;
  const isNewlyDoubted = (id: string) => listDiffering(verdict).includes(id) && before.doubtedAtMs[id] === undefined;
  for (const { id, name } of members.filter(({ id }) => isNewlyDoubted(id))) {
    doubtedAtMs[id] = endedMs;
    unmarked = addDoubt(unmarked, { member: name, sinceMs: agreedAtMs[id] ?? 0, untilMs: endedMs });
  }
  return { agreedAtMs, doubtedAtMs, unmarked };
}

function selectListed(times: Agreements['agreedAtMs'], members: ComparisonFacts['members']): Record<string, number> {
  return Object.fromEntries(Object.entries(times).filter(([id]) => members.some((member) => member.id === id)));
}

/**
 * Returns whether the comparison has read what the backups contain. The only voter is not read at all, and one that
 * lags keeps the comparison at an old revision.
 */
function coversBackups({ verdict, lastBackup }: ComparisonFacts): boolean {
  return (
    verdict.verdict === 'majority' && verdict.agreeing.length > 1 && verdict.revision >= (lastBackup?.lastRevision ?? 0)
  );
}

/** Keeps one doubt for each instance, however long the bucket fails. */
function addDoubt(unmarked: readonly Doubt[], doubt: Doubt): readonly Doubt[] {
  const earlier = unmarked.find(({ member }) => member === doubt.member);
  const sinceMs = Math.min(doubt.sinceMs, earlier?.sinceMs ?? doubt.sinceMs);
  return [...unmarked.filter((one) => one !== earlier), { ...doubt, sinceMs }];
}
