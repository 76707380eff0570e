/**
 * Compares the data that a cluster continues from with the furthest write that any source knows of. A source counts
 * also if it cannot be restored. Pure: choosing/readLoss.ts reads the facts.
 *
 * Entries alone prove no loss, because health checks extend the log of an idle cluster. So the comparison uses the
 * number of clients' writes, which the item `archive`, each part and each member's copy have for their last entry.
 */
import { describeLateArchive, type LateArchive } from '#model/data/overdueWrites.ts';
import type { ArchiveRecord, LogPartKey } from '#model/formats/archive.ts';
import { type DataEnd, type LogEnd, lacksEntry } from '#model/record/logEnd.ts';
import type { RecoveringRecord, StoredMemberData, UnrecordedQuorum } from '#model/record/recoveryRecord.ts';
import type { Finding } from '#model/reports/findings.ts';
import { toAmend } from '#model/reports/wayOut.ts';
import { reachesFurther } from '#model/rules/recovery.ts';
import type { RefusedArchive } from './doubtfulData.ts';
import { describeUnrecordedQuorum, rpoSeconds } from './unrecordedQuorum.ts';

export interface Loss {
  /** Why a source with further writes is not used, as the beginning of a message. */
  readonly problem: string;
  /** ISO 8601: until when writes are missing; null if only a member knows of them. */
  readonly until: string | null;
  /** How many are missing at least. */
  readonly writes: number;
  /** Whether no source knows of more than these. */
  readonly isCounted: boolean;
  /** False if there is only evidence of a loss, such as further entries that may all be health checks. */
  readonly isKnown: boolean;
  /** Set in a plan if a member may have these writes. The choice of the data compares again, once it has stopped. */
  readonly isProvisional?: true;
  /** A sentence that says what would save the writes. */
  readonly remedy: string;
}

/** A member's data that the recovery does not use. */
export interface UnusedData {
  readonly member: string;
  readonly end: DataEnd;
  /** The beginning of a message. */
  readonly problem: string;
  /** Its key in the bucket; absent before it is stored, and after it was deleted. */
  readonly key?: string | undefined;
}

/** What a readable part of the log says about the chosen data. */
export interface CountedPart {
  /** As in the part. */
  readonly writes: number;
  /** How many of its writes the chosen data lacks. */
  readonly lacking: number;
  /** The indexes of those that change nothing for clients, such as compactions and changes of the members. */
  readonly harmless: readonly number[];
  /** Whether the chosen data has its first entry, or ends right before it. */
  readonly continuesChosen: boolean;
}

/** The newest archive of the lost cluster. */
export interface LogFacts {
  readonly record: ArchiveRecord | null;
  /** From one that the chosen data has, if that exists, to the newest. */
  readonly parts: readonly LogPartKey[];
  /** By key. Without the parts that are damaged, and those in the middle of a long list. */
  readonly counted: ReadonlyMap<string, CountedPart>;
  /** The last one that those parts report; null if they report none. */
  readonly revision: number | null;
}

/** The writes that the archive knows of, and the chosen data lacks. */
export type ArchiveLoss = Pick<Loss, 'writes' | 'isCounted'> & { readonly untilMs: number };

export const lacksPart = (end: LogEnd | null, { term, last }: LogPartKey): boolean =>
  lacksEntry(end, { term, index: last });

/** Returns the number of writes at the end of the archived log, as far as it can be read. */
function countArchivedWrites({ record, counted }: LogFacts): number {
  return Math.max(record?.writes ?? 0, ...[...counted.values()].map(({ writes }) => writes));
}

/** Returns the writes of the archived log that data lacks; null if it has all. */
export function compareWithLog(end: LogEnd | null, log: LogFacts): ArchiveLoss | null {
  const { record, parts, counted } = log;
  const lacking = parts.filter((part) => lacksPart(end, part));
  if (lacking.length === 0 && (record === null || !lacksEntry(end, record.last))) return null;
  const total = countArchivedWrites(log);
  const firstRead = lacking.flatMap(({ key }) => counted.get(key) ?? [])[0];
  const before = parts.findLast((part) => !lacksPart(end, part) && counted.has(part.key));
  // The chosen data has at most this many, and at least those of the part before.
  const mostChosen = firstRead === undefined ? total : firstRead.writes - firstRead.lacking;
  const leastChosen = before && counted.get(before.key)?.writes;
  const endsWithPart = leastChosen !== undefined && before?.last === end?.lastIndex;
  const isAtBeginning = end === null && record?.gapSince === undefined && beginsReadably(log);
  const isChosenCounted =
    endsWithPart || isAtBeginning || leastChosen === mostChosen || firstRead?.continuesChosen === true;
  const harmless = new Set([...counted.values()].flatMap((part) => part.harmless)).size;
  const writes = Math.max(0, total - (endsWithPart ? leastChosen : mostChosen) - harmless);
  const newest = parts.at(-1);
  const isTotalCounted = newest === undefined || counted.has(newest.key) || newest.last <= (record?.last.index ?? 0);
  const isCounted = isChosenCounted && isTotalCounted;
  if (writes === 0 && isCounted) return null;
  return { writes, isCounted, untilMs: Math.max(newest?.atMs ?? 0, record === null ? 0 : Date.parse(record.at)) };
}

function beginsReadably({ record, parts: [first], counted }: LogFacts): boolean {
  return first === undefined ? record?.bytes === 0 : counted.has(first.key);
}

/** Returns the writes beyond the archive that only unused members have; null if they have none. */
export function compareWithMembers(end: DataEnd | null, unused: readonly UnusedData[], log: LogFacts): Loss | null {
  const furthest = unused
    .filter((data) => end === null || reachesFurther(data.end, end))
    .toSorted((one, other) => (reachesFurther(one.end, other.end) ? -1 : 1))[0];
  if (furthest === undefined) return null;
  const {
    member,
    problem,
    key,
    end: { writes: ofMember },
  } = furthest;
  const compared = end?.writes ?? (log.record === null ? null : countArchivedWrites(log));
  const writes = ofMember === undefined || compared === null ? null : ofMember - compared;
  if (writes !== null && writes <= 0) return null;
  const remedy = `The saved data of ${member}${key === undefined ? '' : ` in ${key}`} can still have them (docs/runbook.md#writes-lost)`;
  return { problem, until: null, writes: writes ?? 0, isCounted: writes !== null, isKnown: writes !== null, remedy };
}

/** Adds the writes that only members have to those that the archive has. */
export function joinLosses(ofArchive: Loss | null, ofMembers: Loss | null): Loss | null {
  if (ofArchive === null || ofMembers === null) return ofArchive ?? ofMembers;
  return {
    problem: `${ofArchive.problem}, and ${ofMembers.problem}`,
    until: ofMembers.isKnown ? null : ofArchive.until,
    writes: ofArchive.writes + ofMembers.writes,
    isCounted: ofArchive.isCounted && ofMembers.isCounted,
    isKnown: true,
    remedy: `${ofArchive.remedy}. ${ofMembers.remedy}`,
  };
}

const remedyOfLostMembers = 'Only the members of that time can have them (docs/runbook.md#writes-lost)';

/** Adds the writes that only the agents' notes know of. Another source can have counted the same ones. */
export function addLateArchive(other: Loss | null, late: LateArchive): Loss | null {
  if (late.verdict === 'none') return other;
  const isLost = late.verdict === 'lost';
  return {
    problem: `${other === null ? '' : `${other.problem}, and `}${describeLateArchive(late)}`,
    until: null,
    writes: Math.max(other?.writes ?? 0, Number(isLost)),
    isCounted: false,
    isKnown: isLost || other?.isKnown === true,
    remedy: other?.remedy ?? remedyOfLostMembers,
  };
}

/** Adds the writes that lost voters may have taken. No source knows of them. */
export function addUnrecordedQuorum(other: Loss | null, unrecorded: UnrecordedQuorum | undefined): Loss | null {
  if (unrecorded === undefined) return other;
  return {
    problem: `${other === null ? '' : `${other.problem}, and `}${describeUnrecordedQuorum(unrecorded)}`,
    until: null,
    writes: other?.writes ?? 0,
    isCounted: false,
    isKnown: other?.isKnown === true,
    remedy: other?.remedy ?? remedyOfLostMembers,
  };
}

export type AcceptedLoss = Pick<RecoveringRecord, 'acceptsPossibleLoss'> & {
  readonly acceptsLoss?: boolean | undefined;
};

/** Returns whether a recovery has to stop for a loss, or for the evidence of one. */
export function isUnconfirmed(loss: Loss | null, { acceptsLoss, acceptsPossibleLoss }: AcceptedLoss): boolean {
  return loss !== null && !loss.isProvisional && !acceptsLoss && (loss.isKnown || !acceptsPossibleLoss);
}

/** The sentence for a newest state without evidence of a loss. */
export const rpoText = `Nothing shows a loss beyond the RPO: the last ${rpoSeconds.usual} seconds of writes, or ${rpoSeconds.longest} just after a change of the leader.`;

/** Returns the sentence about the time that no record covers. */
export function describeUnknownTime(since: string): string {
  return `Neither the archive nor the DynamoDB table covers the time after ${since}, so it is unknown how long clients still wrote.`;
}

export interface UnusedReasons {
  readonly differing: readonly string[];
  readonly notLoaded?: readonly string[] | undefined;
  /** Keys of the copies that are in the bucket. */
  readonly storedKeys: readonly string[];
}

/** Returns the copies that cannot be chosen, with the reason. */
export function listUnusedCopies(
  copies: readonly (Pick<StoredMemberData, 'member' | 'log' | 'writes' | 'damagedLog'> & { readonly key?: string })[],
  { differing, notLoaded = [], storedKeys }: UnusedReasons,
): readonly UnusedData[] {
  return copies.flatMap(({ member, key, log, writes, damagedLog }): UnusedData[] => {
    const end = log === null ? damagedLog : { ...log, ...(writes !== undefined && { writes }) };
    if (end === undefined) return [];
    if (key !== undefined && !storedKeys.includes(key))
      return [{ member, end, problem: `the saved data of ${member} is missing in the bucket (${key})` }];
    if (log === null) return [{ member, end, key, problem: `the WAL of ${member} is damaged` }];
    if (notLoaded.includes(member)) return [{ member, end, key, problem: `etcd could not load the data of ${member}` }];
    const problem = `the data of ${member} differs from that of the other members`;
    return differing.includes(member) ? [{ member, end, key, problem }] : [];
  });
}

function describeAmount({ writes, isCounted }: Loss): string {
  if (writes === 0) return 'their number is unknown';
  return `${isCounted ? '' : 'at least '}${writes.toLocaleString('en')} ${writes === 1 ? 'write' : 'writes'}`;
}

/** Describes a loss with its remedy, without a capital and a full stop. */
export function describeLoss(loss: Loss, tense: 'would be' | 'are'): string {
  const { problem, until, isKnown, remedy } = loss;
  const writes = until === null ? 'the last writes' : `the writes until ${until}`;
  return `${problem}, so ${writes} ${isKnown ? tense : 'may be'} lost (${describeAmount(loss)}). ${remedy}`;
}

export interface LossChoices {
  readonly cluster: string;
  /** Set if the archive is not used because it is doubtful. */
  readonly refusedArchive?: RefusedArchive | undefined;
}

/** Returns the refusal of a loss, which the confirmation overrides. */
export function describeUnconfirmedLoss(loss: Loss, { cluster, refusedArchive }: LossChoices): Finding {
  const ignore = refusedArchive?.ignore;
  const ways = [
    ...(ignore ? [toAmend('use the archive although its data can be wrong', { ignore })] : []),
    toAmend('recover without these writes', { confirm: cluster }),
  ];
  return { text: describeLoss(loss, 'would be'), ways };
}
