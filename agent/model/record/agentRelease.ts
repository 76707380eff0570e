/** Rolls out the agent release of the last deployment: one instance at a time, and no further after a failure. Pure. */
import { compareVersions } from '../versions/versions.ts';

/** Item `agentRelease` of the cluster record. */
export interface AgentReleaseRecord {
  readonly cluster: string;
  readonly item: 'agentRelease';
  readonly token: number;
  /** Hex, of the release's bundle. */
  readonly sha256: string;
  /** Instance that is trying the release; absent: none. */
  readonly taker?: string;
  /** When the attempt began or failed, epoch milliseconds. */
  readonly takenAtMs?: number;
  /** Instance on which the release did not start. The others do not try it. */
  readonly failedOn?: string;
  /**
   * SHA-256 of a release that runs. A new instance returns to it if the release of the last deployment does not start.
   */
  readonly working?: string;
}

export interface ReleaseFacts {
  readonly instanceId: string;
  /** SHA-256 of the running bundle. */
  readonly running: string;
  /** SHA-256 of the last deployment's bundle. */
  readonly wanted: string;
  readonly record: AgentReleaseRecord | null;
  /** SHA-256 of the bundle that the launcher gave up here; null: none. */
  readonly givenUp: string | null;
  readonly nowMs: number;
}

export type ReleaseStep =
  | { readonly action: 'rest' }
  /** Another instance is trying the release. */
  | { readonly action: 'wait'; readonly reason: string }
  | { readonly action: 'take' }
  /** This agent runs the wanted release: its turn ends, or the release is not in the record yet. */
  | { readonly action: 'finish' }
  /** The new release did not start here, and no other instance may try it. */
  | { readonly action: 'giveUp' }
  | { readonly action: 'report'; readonly failedOn: string };

/**
 * A new release that is not accepted in this time exits. After three exits, the launcher returns to the previous
 * release.
 */
export const provesItselfWithinMs = 5 * 60_000;
/** The launcher kills a new release that hangs and does not exit by itself. */
export const trialSeconds = 6 * 60;
/** A release that exits soon after its start must not spread. */
export const acceptedAfterSeconds = 2 * 60;
/** The oldest release that this one is deployed over, and whose agents and executions work beside its own. */
export const oldestUpdatable = '2.0';

/** @param agentVersion X.Y.Z, with or without the digits of its bundle */
export function isTooOld(agentVersion: string): boolean {
  return compareVersions(agentVersion.replace(/\+.*/, ''), `${oldestUpdatable}.0`) < 0;
}

/** More than three trials: an agent that does not return in this time failed. */
const releaseTurnMs = 20 * 60_000;

/** The cause may have been an outage, so a failed release is tried again. */
const retryAfterMs = 86_400_000;

export function decideReleaseStep({ instanceId, running, wanted, record, givenUp, nowMs }: ReleaseFacts): ReleaseStep {
  const ofWanted = record?.sha256 === wanted ? record : null;
  const { taker, takenAtMs = nowMs } = record ?? {};
  const isTaking = taker !== undefined && taker !== instanceId;
  const wait = { action: 'wait', reason: `the agent of ${taker} is taking the new release` } as const;
  const isExpired = nowMs - takenAtMs >= releaseTurnMs;
  if (running === wanted) {
    if (ofWanted === null || taker === instanceId) return { action: 'finish' };
    // The taker may have been terminated, and this instance may have replaced it.
    return isTaking ? (isExpired ? { action: 'finish' } : wait) : { action: 'rest' };
  }
  const failedOn = ofWanted?.failedOn ?? (isTaking && isExpired ? ofWanted?.taker : undefined);
  if (failedOn !== undefined && nowMs - takenAtMs < retryAfterMs) return { action: 'report', failedOn };
  if (givenUp === wanted) return { action: 'giveUp' };
  return isTaking && !isExpired ? wait : { action: 'take' };
}
