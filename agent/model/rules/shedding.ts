/**
 * Decides when a sick member loses its clients. Names take away new connections. Only a stop of etcd ends the open
 * ones, because the agent may not filter packets. stopping.ts decides whether the cluster allows that stop. Pure.
 */
import { type Diagnosis, type Findings, hungAfterMs, isCrawling } from './diagnosis.ts';
import { longestBrakeMs } from './interventions.ts';
import { canPause, type KnownMember } from './knownMembers.ts';

export type SheddingPurpose = 'cutOff' | 'hung' | 'stalledDisk' | 'slow';

export interface SheddingFacts {
  readonly diagnosis: Diagnosis;
  /** null: the member serves, or does not run. */
  readonly findings: Pick<Findings, 'forMs' | 'answersLate'> | null;
  /** For how long the condition has been the same. */
  readonly unchangedMs: number;
  /** An etcd that has never answered has no clients. */
  readonly hasAnswered: boolean;
  /** As in `Evidence`. */
  readonly shedAs: Diagnosis | null;
  /** Since the last restart of a hung or slow etcd. */
  readonly sinceRestartMs: number;
}

/** The likely cause is a peak of load, which a restart would move to the other members. */
const unexplainedAllowedMs = 60_000;

/** Returns why etcd should restart now; null if it should not. */
export function decideShedding(facts: SheddingFacts): SheddingPurpose | null {
  const { diagnosis, findings, unchangedMs, hasAnswered, shedAs, sinceRestartMs } = facts;
  if (findings === null) return null;
  if (diagnosis.condition === 'cutOff') return shedAs?.condition === 'cutOff' ? null : 'cutOff';
  if (diagnosis.condition === 'hung') return diagnosis.cause === 'disk' ? 'stalledDisk' : 'hung';
  if (diagnosis.condition !== 'slow' || !hasAnswered) return null;
  // The last restart has not cured it, and the names have kept the clients away since.
  if (shedAs?.condition === 'slow' && sinceRestartMs < longestBrakeMs) return null;
  if (isCrawling(diagnosis)) return findings.forMs >= hungAfterMs ? 'slow' : null;
  return !findings.answersLate && Math.min(findings.forMs, unchangedMs) >= unexplainedAllowedMs ? 'slow' : null;
}

type DiagnosedMember = Pick<KnownMember, 'id' | 'healthy' | 'isLearner' | 'diagnosis'>;

/** Returns the ids of the members that get no names of clients, although they may answer a read. None if most are slow. */
export function listTooSlowForNames(members: readonly DiagnosedMember[]): readonly string[] {
  const slow = members.filter(({ diagnosis }) => isCrawling(diagnosis));
  const withoutSlow = members.map((member) => ({ ...member, healthy: member.healthy && !slow.includes(member) }));
  return canPause(null, withoutSlow) ? slow.map(({ id }) => id) : [];
}
