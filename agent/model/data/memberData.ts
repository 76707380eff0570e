/**
 * Decides whether the members hold the same data. Agents compare etcd's `HashKV` of each voter at one revision, since
 * etcd's own checks (`--initial-corrupt-check` and the periodic one) also stop members with correct data. Pure.
 */
import type { ClusterSettings } from '../record/clusterSettings.ts';
import { type KnownMember, settleMs } from '../rules/knownMembers.ts';
import { distrustDifferingData, whyChangeIsUnsafe } from '../rules/memberSafety.ts';
import { quorum } from '../rules/membership.ts';
import { compareVersions } from '../versions/versions.ts';
import { mebibyte } from './volumeSpace.ts';

/** The first release with `Maintenance/HashKV` (CHANGELOG-3.3). */
const hashFrom = '3.3.0';

export interface HashedMember {
  readonly memberId: string;
  /** X.Y.Z; null if the member did not answer. */
  readonly version: string | null;
  /** null if the member returned none. */
  readonly hash: DataHash | null;
}

export interface DataHash {
  readonly hash: number;
  /** Revisions up to this one are compacted, and not part of the hash. */
  readonly compactRevision: number;
}

/** A compaction has removed revisions that a hash needs. */
export class Compacted extends Error {
  override readonly name = 'Compacted';
}

export type DataVerdict =
  /** There is no evidence against any member. */
  | { readonly verdict: 'unknown'; readonly reason: string }
  /** A majority of all voters holds the same data. `odd` are the members with differing data. Both are member ids. */
  | {
      readonly verdict: 'majority';
      readonly revision: number;
      readonly agreeing: readonly string[];
      readonly odd: readonly string[];
    }
  /** Members hold different data, and no majority of the voters agrees. */
  | { readonly verdict: 'split'; readonly revision: number; readonly between: readonly string[] };

/**
 * Compares the hashes of all voters. Hashes from different releases or compactions can differ although the data is the
 * same (etcd 3.5.16 keeps tombstones that 3.5.15 deletes). A member that joined after the last agreement is not
 * counted, since it copied the data of its leader. A member that left since then still is: two against two must not
 * become a majority when one leaves.
 * @param agreedVoters ids of the voters at the last agreement; empty: all count
 */
export function judgeData(
  revision: number,
  voters: readonly HashedMember[],
  agreedVoters: readonly string[] = [],
): DataVerdict {
  const answers = voters.flatMap(({ hash, ...voter }) => (hash === null ? [] : [{ ...voter, ...hash }]));
  const different = describeDifferentReleases(voters.flatMap(({ version }) => version ?? []));
  if (different !== null) return unknown(different);
  const compactions = new Set(answers.map(({ compactRevision }) => compactRevision));
  if (compactions.size > 1) return unknown('the members are being compacted');
  const byHash = Map.groupBy(answers, ({ hash }) => hash);
  const groups = [...byHash.values()].map((group) => group.map(({ memberId }) => memberId));
  const counting = agreedVoters.length === 0 ? voters.map(({ memberId }) => memberId) : agreedVoters;
  const counted = (ids: readonly string[]) => ids.filter((id) => counting.includes(id)).length;
  const agreeing = groups.find(
    (group) =>
      group.length >= quorum(voters.length) && (groups.length === 1 || counted(group) >= quorum(counting.length)),
  );
  if (agreeing !== undefined)
    return { verdict: 'majority', revision, agreeing, odd: groups.filter((group) => group !== agreeing).flat() };
  if (groups.length > 1) return { verdict: 'split', revision, between: groups.flat() };
  return unknown(`${answers.length} of ${voters.length} voters returned a hash`);
}

/** Returns the ids of the members that may hold wrong data: the odd ones, or all of a split. */
export function listDiffering(verdict: DataVerdict): readonly string[] {
  if (verdict.verdict === 'unknown') return [];
  return verdict.verdict === 'majority' ? verdict.odd : verdict.between;
}

/** Returns which releases the members run; null if all run the same. */
export function describeDifferentReleases(versions: readonly string[]): string | null {
  const releases = [...new Set(versions)].sort();
  return releases.length > 1 ? `the members run different releases: ${releases.join(', ')}` : null;
}

/**
 * Returns the milliseconds between two comparisons that find no difference. Each reads the whole database, so the
 * interval grows with its size, and their share of the CPU and the disk stays the same.
 */
export function comparisonIntervalMs(settings: ClusterSettings, databaseBytes: number): number {
  const everyMs = settings.compareDataSeconds * 1000;
  const factor = settings.compareDataMiB === 0 ? 1 : databaseBytes / mebibyte / settings.compareDataMiB;
  return Math.max(everyMs, Math.min(factor * everyMs, longestIntervalMs));
}

/** TestRestore needs a comparison from the last eight hours. */
const longestIntervalMs = 4 * 3_600_000;

function unknown(reason: string): DataVerdict {
  return { verdict: 'unknown', reason };
}

/** A member whose data differs from the majority's. */
export interface DataFinding {
  readonly memberId: string;
  readonly name: string;
  /** Revision at which the difference was first found. */
  readonly revision: number;
  /** Consecutive comparisons in which a majority disagreed with this member; at most `confirmations`. */
  readonly times: number;
}

/** Members that hold different data while no majority agrees. */
interface DataSplit {
  /** Revision at which the difference was first found. */
  readonly revision: number;
  /** Member ids. */
  readonly between: readonly string[];
  /** For a recovery, which has no member list. Absent in findings that were stored up to 1.4. */
  readonly names?: readonly string[];
}

/** Recorded by the leader's agent after each comparison. */
export interface RecordedData {
  readonly findings: readonly DataFinding[];
  /** Ids of the voters at the last agreement of all; before the first one, those of the first comparison. */
  readonly agreedVoters: readonly string[];
  /** Absent: none. */
  readonly split?: DataSplit;
}

/** Item `data`: members whose data differs from the majority. Written by the leader's agent on changes. */
export interface DataRecord extends RecordedData {
  readonly cluster: string;
  readonly item: 'data';
}

/**
 * Item `data-replacement`: the last member that was replaced because of its data. Written before the replacement
 * starts.
 */
export interface DataReplacement {
  readonly cluster: string;
  readonly item: 'data-replacement';
  readonly memberId: string;
  readonly name: string;
  /** ISO 8601 */
  readonly at: string;
}

/** Comparisons that must agree before a member is replaced. */
export const confirmations = 3;

/** Returns the names of the members whose data certainly differs from that of the majority, and of all in a split. */
export function listDifferingMembers(data: DataRecord | null): readonly string[] {
  const confirmed = data?.findings.filter(({ times }) => times >= confirmations) ?? [];
  return [...confirmed.map(({ name }) => name), ...(data?.split?.names ?? [])];
}

/** Returns the warning for a cluster that starts with the data of such members, as the beginning of a message. */
export function describeDifferingData(members: readonly string[]): string {
  return `the data can have wrong values. Only the data of ${members.join(' and ')} has this state, and it was found to differ from that of other members`;
}

/**
 * Returns the record after another comparison. A missing hash, or a comparison without a majority, changes no finding.
 */
export function updateRecordedData(
  before: RecordedData,
  verdict: DataVerdict,
  members: readonly Pick<KnownMember, 'id' | 'name' | 'isLearner'>[],
): RecordedData {
  const isListed = (memberId: string) => members.some(({ id }) => id === memberId);
  const known = before.findings.filter(({ memberId }) => isListed(memberId));
  const findings = verdict.verdict === 'majority' ? updateFindings(known, verdict, members) : known;
  const agreeing = verdict.verdict === 'majority' ? verdict.agreeing : [];
  const voters = members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  const isFirst = before.agreedVoters.length === 0 && verdict.verdict !== 'unknown';
  const agreedVoters = isFirst || voters.every((id) => agreeing.includes(id)) ? voters.sort() : before.agreedVoters;
  const found = verdict.verdict === 'split' ? verdict : before.split;
  const between = (found?.between ?? []).filter(
    (id) => isListed(id) && !findings.some(({ memberId }) => memberId === id),
  );
  // A member that returned no hash may still hold other data.
  if (found === undefined || between.length < 2 || between.every((id) => agreeing.includes(id)))
    return { findings, agreedVoters };
  const names = members.filter(({ id }) => between.includes(id)).map(({ name }) => name);
  return { findings, agreedVoters, split: { revision: before.split?.revision ?? found.revision, between, names } };
}

function updateFindings(
  known: readonly DataFinding[],
  { odd, agreeing, revision }: Extract<DataVerdict, { verdict: 'majority' }>,
  members: readonly Pick<KnownMember, 'id' | 'name'>[],
): readonly DataFinding[] {
  const silent = known.filter(({ memberId }) => !odd.includes(memberId) && !agreeing.includes(memberId));
  const found = odd.map((memberId) => {
    const before = known.find((finding) => finding.memberId === memberId);
    const name = members.find(({ id }) => id === memberId)?.name ?? '';
    const times = Math.min((before?.times ?? 0) + 1, confirmations);
    return { memberId, name, revision: before?.revision ?? revision, times };
  });
  return [...silent, ...found];
}

export interface ReplacementFacts {
  readonly finding: DataFinding;
  readonly members: readonly KnownMember[];
  readonly leaderId: string | null;
  readonly sinceChangeMs: number;
}

export type ReplacementDecision = { readonly action: 'wait'; readonly reason: string } | { readonly action: 'remove' };

/** Decides the next step for a member with differing data. Its own agent executes it. */
export function decideReplacement(facts: ReplacementFacts): ReplacementDecision {
  const { finding, members, leaderId, sinceChangeMs } = facts;
  const { memberId, times } = finding;
  if (times < confirmations) return wait(`${times} of ${confirmations} comparisons have found the difference`);
  const unsafe = whyChangeIsUnsafe(distrustDifferingData(members), { kind: 'remove', id: memberId });
  if (unsafe !== null) return wait(`without it, the healthy members are not a quorum: ${unsafe}`);
  if (leaderId === memberId) return wait('it leads, and transfers the leadership first');
  return sinceChangeMs < settleMs ? wait('the last membership change was only seconds ago') : { action: 'remove' };
}

function wait(reason: string): ReplacementDecision {
  return { action: 'wait', reason };
}

/** Returns why the data of these members cannot be compared; null if it can. */
export function whyNotComparable(versions: readonly string[]): string | null {
  const old = versions.find((version) => compareVersions(version, hashFrom) < 0);
  return old === undefined
    ? null
    : `etcd ${old} has no call that returns a hash of its data; ${hashFrom} and later have`;
}
