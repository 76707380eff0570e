/**
 * Decides how a cluster changes to other flags. One member tries them, and all other starts use the proven ones until
 * it has been healthy. Pure.
 */

import type { Problem } from '../reports/problems.ts';
import { compareVersions } from '../versions/versions.ts';
import { describeUnfitFlags, type Flags, sameFlags } from './flags.ts';

export interface FlagRefusal {
  readonly flags: Flags;
  readonly member: string;
  /** X.Y.Z */
  readonly version: string;
  /** etcd's message, or what the agent saw. */
  readonly why: string;
}

export interface FlagState {
  /** The last flags with which a member was healthy. */
  readonly proven: Flags;
  /** The only member that may start with other flags. */
  readonly trial?: { readonly flags: Flags; readonly member: string };
  /** Not tried again until the settings change or the members have a newer release. */
  readonly refused?: FlagRefusal;
}

/** Item `flags`, written by the agents; absent: no member has been healthy with any flags. */
export interface FlagsRecord extends FlagState {
  readonly cluster: string;
  readonly item: 'flags';
  /** Increases with each write, which is conditional on it. */
  readonly token: number;
}

export interface FlagFacts {
  /** From the settings. */
  readonly wanted: Flags;
  readonly recorded: FlagState;
  readonly member: string;
  /** X.Y.Z that this member runs. */
  readonly version: string;
  /** The unproven flags with which this member was started last; null: it has the proven ones. */
  readonly trying: Flags | null;
  /** The flags that failed on this member. */
  readonly refusal: FlagRefusal | null;
}

export interface TrialFacts extends FlagFacts {
  readonly healthy: boolean;
  /** For how long the running etcd has been healthy, or not healthy. */
  readonly forMs: number;
  /** How long a start may take with this member's data. */
  readonly startWithinMs: number;
  readonly leads: boolean;
  /** Names of all members; null: unknown. */
  readonly members: readonly string[] | null;
  /** For how long this agent has known the wanted flags. */
  readonly wantedForMs: number;
}

export type FlagStep =
  | { readonly action: 'none' }
  /** `event` is for the audit trail. */
  | { readonly action: 'write'; readonly state: FlagState; readonly event?: 'proven' | 'refused' }
  /** The member restarts with the proven flags. */
  | { readonly action: 'return' };

/** Some flags end etcd only after it has begun to serve. */
const provenAfterMs = 10_000;
/** A follower tries first, so that refused flags move no leadership. The leader may be the only member with an agent. */
const leaderWaitsMs = 30_000;
const none = { action: 'none' } as const;

export function decideFlagStep(facts: TrialFacts): FlagStep {
  const { wanted, recorded, member, trying, refusal, healthy, forMs } = facts;
  const { proven, trial, refused } = recorded;
  if (!healthy) return trying !== null && forMs >= facts.startWithinMs ? { action: 'return' } : none;
  if (sameFlags(wanted, proven)) return trial || refused ? { action: 'write', state: { proven } } : none;
  if (triesWantedFlags(facts))
    return forMs >= provenAfterMs ? { action: 'write', state: { proven: wanted }, event: 'proven' } : none;
  if (!mayBeTried({ ...facts, refusal: null })) return none;
  // A refusal is recorded only once the member is healthy without the flags, which proves that they were the cause.
  if (refusal !== null && applies(refusal, facts))
    return { action: 'write', state: { proven, refused: refusal }, event: 'refused' };
  return mayClaim(facts) ? { action: 'write', state: { proven, trial: { flags: wanted, member } } } : none;
}

function mayClaim({ wanted, recorded: { trial }, members, leads, wantedForMs }: TrialFacts): boolean {
  if (members === null) return false;
  if (trial !== undefined && sameFlags(trial.flags, wanted) && members.includes(trial.member)) return false;
  return !leads || members.length === 1 || wantedForMs >= leaderWaitsMs;
}

/** Returns whether the wanted flags are new, and nothing is known against them. */
export function mayBeTried(facts: FlagFacts): boolean {
  const { wanted, recorded, version } = facts;
  return !sameFlags(wanted, recorded.proven) && describeUnfitFlags(version, wanted).length === 0 && !findRefusal(facts);
}

/** Returns whether this member was started with the wanted flags, and they are not proven yet. */
export function triesWantedFlags({ trying, wanted }: Pick<FlagFacts, 'trying' | 'wanted'>): boolean {
  return trying !== null && sameFlags(trying, wanted);
}

/** Returns whether this member is the one that tries the wanted flags. */
export function holdsTrial(facts: FlagFacts): boolean {
  const { trial } = facts.recorded;
  return trial?.member === facts.member && sameFlags(trial.flags, facts.wanted) && mayBeTried(facts);
}

/** Returns the flags of every start but a trial. If this release has refused the proven ones, it starts without any. */
export function chooseSafeFlags(facts: FlagFacts): Flags {
  const { recorded, refusal, version } = facts;
  return refusal !== null && applies(refusal, { wanted: recorded.proven, version }) ? [] : recorded.proven;
}

function findRefusal(facts: FlagFacts): FlagRefusal | undefined {
  return [facts.recorded.refused, facts.refusal ?? undefined].find((one) => one !== undefined && applies(one, facts));
}

function applies(refusal: FlagRefusal, { wanted, version }: Pick<FlagFacts, 'wanted' | 'version'>): boolean {
  return sameFlags(refusal.flags, wanted) && compareVersions(version, refusal.version) <= 0;
}

/** Returns why the wanted flags are not in use, if an operator has to act. */
export function listFlagProblems(facts: FlagFacts): Problem[] {
  const { wanted, version } = facts;
  const heading = 'flag-refused';
  const unfit = describeUnfitFlags(version, wanted).join('; ');
  if (unfit !== '')
    return [
      { text: `the flags in the settings do not fit etcd ${version}: ${unfit}. Remove them, and deploy`, heading },
    ];
  const refusal = findRefusal(facts);
  if (refusal === undefined) return [];
  const text = `etcd ${refusal.version} on ${refusal.member} refused the flags ${wanted.join(' ')}: ${refusal.why}. The member was started without the change. Correct the settings, and deploy`;
  return [{ text, heading }];
}
