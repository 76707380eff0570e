/**
 * Decides when a sick member loses its clients. Names take away new connections. Only a stop of etcd ends the open
 * ones, because the agent may not filter packets. stopping.ts decides whether the cluster allows that stop. Pure.
 */
import { mebibyte } from '../data/volumeSpace.ts';
import { usualPropagationMs } from '../dns/propagation.ts';
import { type Diagnosis, type Findings, hungAfterMs, isCrawling } from './diagnosis.ts';
import { longestBrakeMs } from './interventions.ts';
import type { KnownMember } from './knownMembers.ts';
import { canPause } from './memberSafety.ts';

export type SheddingPurpose = 'cutOff' | 'hung' | 'stalledDisk' | 'slow';

export interface SheddingFacts {
  readonly diagnosis: Diagnosis;
  /** null: the member serves, or does not run. */
  readonly findings: Pick<Findings, 'forMs' | 'sinceBusyMs' | 'answersLate'> | null;
  /** For how long the condition has been the same. */
  readonly unchangedMs: number;
  /** An etcd that has never answered has no clients. */
  readonly hasAnswered: boolean;
  /** Both as in `Evidence`. */
  readonly shedAs: Diagnosis | null;
  readonly databaseBytes: number | null;
  /** Since the last restart of a hung or slow etcd. */
  readonly sinceRestartMs: number;
}

/** An etcd that is idle for this long, and still fails its clients, has a fault of its own. */
const unexplainedAllowedMs = 60_000;
/** Three members on two cores needed 35 ms for each MiB. An idle instance is faster. */
const loadMsPerMiB = 20;

/** Returns why etcd should restart now; null if it should not. */
export function decideShedding(facts: SheddingFacts): SheddingPurpose | null {
  const { diagnosis, findings, unchangedMs, hasAnswered, shedAs, sinceRestartMs } = facts;
  if (findings === null) return null;
  if (diagnosis.condition === 'cutOff') return shedAs?.condition === 'cutOff' ? null : 'cutOff';
  if (diagnosis.condition === 'hung') return diagnosis.cause === 'disk' ? 'stalledDisk' : 'hung';
  // Connections follow their clients to the next member.
  if (diagnosis.condition !== 'slow' || !hasAnswered || diagnosis.cause === 'connections') return null;
  // The last restart has not cured it, and the names have kept the clients away since.
  if (shedAs?.condition === 'slow' && sinceRestartMs < longestBrakeMs) return null;
  // So does their load. It can make a round trip slow, but does not make an fsync crawl.
  const faultMs = isCrawling(diagnosis) && diagnosis.cause !== 'network' ? findings.forMs : findings.sinceBusyMs;
  if (isCrawling(diagnosis)) return faultMs >= hungAfterMs ? 'slow' : null;
  return !findings.answersLate && Math.min(faultMs, unchangedMs) >= unexplainedAllowedMs ? 'slow' : null;
}

/** Returns how long a slow etcd stays down at most. It serves no client while it loads, so that time is part of the wait. */
export function getLongestAbsenceMs({ databaseBytes }: Pick<SheddingFacts, 'databaseBytes'>): number {
  return Math.max(0, usualPropagationMs - ((databaseBytes ?? 0) / mebibyte) * loadMsPerMiB);
}

type DiagnosedMember = Pick<KnownMember, 'id' | 'healthy' | 'isLearner' | 'diagnosis'>;

/** Returns the ids of the members that get no names of clients, although they may answer a read. None if most are slow. */
export function listTooSlowForNames(members: readonly DiagnosedMember[]): readonly string[] {
  const slow = members.filter(({ diagnosis }) => isCrawling(diagnosis));
  const withoutSlow = members.map((member) => ({ ...member, healthy: member.healthy && !slow.includes(member) }));
  return canPause(null, withoutSlow) ? slow.map(({ id }) => id) : [];
}
