/** The commands of Drill, with input and result. The fencing token says which drill a command belongs to. */
import type { DrillMeasures } from '#model/reports/drillMeasures.ts';
import { freezeSeconds } from '#model/rules/drill.ts';
import { boolean, type Declarations, memberName, returns, timeoutMs, whole } from './declaration.ts';

export const drillCommands = {
  /** Makes a follower's agent measure the cluster until the drill has ended. Returns after the first samples. */
  watchDrill: {
    input: {
      /** Name of the member that will fail. */
      member: memberName,
      /** Whether a new member takes its place. Otherwise it returns. */
      isReplaced: boolean,
      /** Milliseconds after which the agent stops measuring, also if it cannot read the lock. */
      timeoutMs,
    },
    result: returns<{ readonly watching: true }>(),
    needsLock: true,
  },
  /** Fails with `UnsafeToStop` unless this member leads, and all members and their agents are healthy. */
  confirmQuorum: { input: {}, result: returns<{ readonly confirmed: true }>(), needsLock: true },
  /** After the same check, kills etcd. The agent treats that as any crash. */
  killEtcd: { input: {}, result: returns<CausedFailure>(), needsLock: true },
  /** After the same check, stops etcd and the agent for a time. Returns just before they stand still. */
  freezeMember: {
    input: {
      seconds: whole(freezeSeconds.least, freezeSeconds.most),
      /** The freeze ends early if the other members have no quorum for this many milliseconds. */
      writeGapMs: timeoutMs,
    },
    result: returns<CausedFailure>(),
    needsLock: true,
  },
  /** Returns what this agent knows about the drill. */
  describeDrill: { input: {}, result: returns<DrillDescription>(), needsLock: true, onlyReads: true },
} satisfies Declarations;

export interface CausedFailure {
  /** ISO 8601 */
  readonly causedAt: string;
  /** Only for a freeze. */
  readonly freeze?: FreezeState;
}

export interface FreezeState {
  readonly hasEnded: boolean;
  /** Why it has ended before its time, or did not begin. Absent: it has not. */
  readonly cutShort?: string;
}

export interface DrillDescription {
  /** null: this agent does not measure the drill, for example because it has restarted. */
  readonly watched: WatchedDrill | null;
  /** null: the drill has caused no failure on this instance. */
  readonly caused: CausedFailure | null;
}

export interface WatchedDrill extends DrillMeasures {
  /** Names of other members that have failed too. */
  readonly alsoFailed: readonly string[];
  /** Why the last read of Route 53 or of the record has failed. Absent: it has not. */
  readonly unread: { readonly names?: string; readonly archiveLag?: string };
}
