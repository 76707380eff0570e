/** The commands that describe, pause or wait for a member, with input and result. */

import * as v from 'valibot';
import { longestPauseReason, type PauseRequest, pauseMinutes, type ScopedPause } from '#model/record/pause.ts';
import {
  commandId,
  type Declarations,
  type FieldsOf,
  memberName,
  option,
  release,
  returns,
  timeoutMs,
  whole,
} from './declaration.ts';
import type { Description } from './description.ts';

const memberNames = v.pipe(
  v.array(memberName, 'a list of member names'),
  v.maxLength(15, 'at most 15 members'),
  v.readonly(),
);
const pauseText = v.pipe(v.string('text'), v.maxLength(longestPauseReason, `up to ${longestPauseReason} characters`));

export const memberCommands = {
  /** Returns the state of this member, and with `commandId` the ledger entry of that command. */
  describe: { input: { commandId: v.exactOptional(commandId) }, result: returns<Description>(), onlyReads: true },
  /**
   * Waits until etcd on this instance is healthy: it answers a linearizable read and write, with the expected version
   * and member list.
   */
  awaitHealthy: {
    input: {
      /** Names of the members that the cluster must list; empty: any. */
      members: memberNames,
      /** X.Y.Z that etcd must report; null: any. */
      etcdVersion: v.nullable(release),
      /** Milliseconds before the command fails with `MemberNotHealthy`. */
      timeoutMs,
      /** The cluster has started from stored data, which can have brought alarms: NOSPACE is accepted. */
      isRestored: option,
    },
    result: returns<HealthyMember>(),
    onlyReads: true,
  },
  /** Waits until this member is healthy and lists a voter that is not in `knownMembers`. */
  awaitNewMember: {
    input: {
      /** Names; a member is named after its instance. */
      knownMembers: memberNames,
      /** Milliseconds before the command fails with `NoNewMember`. */
      timeoutMs,
    },
    result: returns<NewMember>(),
    onlyReads: true,
  },
  /** Waits until this member is healthy and no longer lists that member. */
  awaitMemberGone: {
    input: {
      name: memberName,
      /** Milliseconds before the command fails with `MemberNotGone`. */
      timeoutMs,
    },
    result: returns<{ readonly gone: string; readonly waitedMs: number }>(),
    onlyReads: true,
  },
  /** Begins or ends the pause of this instance, also without DynamoDB. Returns all pauses that apply afterwards. */
  pause: {
    input: { minutes: whole(0, pauseMinutes.most), who: pauseText, reason: pauseText } satisfies FieldsOf<PauseRequest>,
    result: returns<{ readonly pauses: readonly ScopedPause[] }>(),
  },
} satisfies Declarations;

/** Result of `awaitHealthy`. Ids are lower-case hex without leading zeros, as etcdctl prints them. */
export interface HealthyMember {
  readonly member: string;
  readonly memberId: string;
  readonly clusterId: string;
  readonly etcdVersion: string;
  /** Cluster version X.Y.Z; null for etcd 2.0, which has none. */
  readonly clusterVersion: string | null;
  readonly isLeader: boolean;
  /** Names of all listed members, sorted. */
  readonly members: readonly string[];
  /** Set if the alarm NOSPACE was accepted. */
  readonly hasNoSpace?: true;
  /** Milliseconds since the command was received. */
  readonly waitedMs: number;
}

/** Result of `awaitNewMember`. */
export interface NewMember {
  readonly name: string;
  readonly instanceId: string;
  /** Milliseconds since the command was received. */
  readonly waitedMs: number;
}
