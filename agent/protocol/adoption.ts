/** The commands of AdoptCluster, with input and result. */

import * as v from 'valibot';
import type { RecordSet } from '#model/dns/dnsRecords.ts';
import type { Flags } from '#model/process/flags.ts';
import type { OldRequests } from '#model/record/adoption.ts';
import { type Declarations, returns, type TypesOf, timeoutMs, whole } from './declaration.ts';

const step = {
  /** Counts the repetitions of a state, from 1. */
  round: whole(1, 1_000),
  timeoutMs,
};

/** All but the first two run under the lock, and fail with `AdoptionStalled` after `timeoutMs`. */
export const adoptionCommands = {
  /** Queries the cluster in the setting `adopt` from this instance. Changes nothing there. */
  surveyOldCluster: { input: {}, result: returns<OldClusterSurvey>(), onlyReads: true },
  /** Reads the old cluster's keys for a few seconds. `from`: the first one as base64; empty: the first of all. */
  measureOldValues: {
    input: { from: v.pipe(v.string('text'), v.base64('a key as base64')) },
    result: returns<MeasuredValues>(),
    onlyReads: true,
  },
  /** Creates the agents' user and the old lock keys, as far as they are needed. Waits until members may join. */
  holdOldCluster: { input: step, result: returns<object>(), needsLock: true },
  /** Waits until `round` instances are healthy voters. */
  awaitNewVoter: { input: step, result: returns<Round>(), onlyReads: true },
  /** Moves the leadership to a new member, if the release can do that. */
  takeLeadership: { input: step, result: returns<object>(), needsLock: true },
  /** Changes the old DNS names as the phase requires, and waits until the previous answers have expired. */
  switchOldNames: { input: step, result: returns<object>(), needsLock: true },
  /** Returns the old members that still serve clients. */
  observeOldMembers: { input: { seconds: whole(1, 3_600), timeoutMs }, result: returns<InUse>(), onlyReads: true },
  /** Removes one old member, or one new member during a rollback. */
  removeAdoptionMember: { input: step, result: returns<Round>(), needsLock: true },
  /** Deletes the old lock keys. After a rollback, it also deletes the agents' user. */
  releaseOldCluster: { input: step, result: returns<object>(), needsLock: true },
} satisfies Declarations;

export type AdoptionStep = TypesOf<typeof adoptionCommands>['awaitNewVoter']['input'];

export interface Round {
  /** Number of the next round. */
  readonly round: number;
  readonly isDone: boolean;
}

export interface InUse {
  readonly inUse: readonly OldRequests[];
}

export interface MeasuredValues {
  /** Number of keys that were read. */
  readonly keys: number;
  /** `bytes` counts the key and its value, as a write has both. */
  readonly largest: { readonly key: string; readonly bytes: number };
  /** `from` of the next command; null: all keys were read. */
  readonly next: string | null;
}

/** Each `problem` is a reason that a message includes; empty: there is none. */
export interface OldClusterSurvey {
  /** Private IPv4 address of the instance. */
  readonly address: string;
  readonly endpoints: readonly (Login & {
    readonly url: string;
    readonly clusterId: string;
    readonly problem: string;
  })[];
  /** As the first endpoint that answers lists them. */
  readonly members: readonly SurveyedMember[];
  /** Why this instance does not have the lowest release of the members. */
  readonly releaseProblem: string;
  readonly servesV2: boolean;
  /** Value of the first of `oldLockKeys`; null if it does not exist. */
  readonly lockValue: string | null;
  /** `v2`: auth of the v2 API is on. `withAgent`: there is a user for the agents. */
  readonly users: 'none' | 'v2' | 'withAgent' | 'withoutAgent';
  /** `forbidden`: the old CA allows no intermediate CA. `done`: the secret has crossSigned. Absent: neither, or unknown. */
  readonly crossSigning?: 'forbidden' | 'done';
  /** Records of the names in the setting `legacyNames`. */
  readonly oldNames: { readonly records: readonly RecordSet[]; readonly problem: string };
}

interface Login {
  /** Set if the client port answers, and the problem is with the credentials of the secret. Agents of 2.0 omit it. */
  readonly hasLoginFailed?: true;
}

export interface SurveyedMember extends Login {
  readonly id: string;
  /** Empty if the member has not started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
  /** `HOST`, or `HOST:PORT` if the client port is not etcd's default. */
  readonly address: string;
  /** IPv4 address of that host; empty if it cannot be resolved. */
  readonly ipv4: string;
  readonly clientProblem: string;
  readonly peerProblem: string;
  /** null: its client port does not answer. */
  readonly state: MemberState | null;
}

interface MemberState {
  /** X.Y.Z */
  readonly version: string;
  readonly clusterVersion: string | null;
  readonly clusterId: string;
  /** Ids of the members that it lists, sorted. */
  readonly listed: readonly string[];
  /** Why it does not answer a linearizable read. */
  readonly readProblem: string;
  readonly alarms: readonly string[];
  /** 0: not reported. */
  readonly databaseBytes: number;
  readonly residentBytes: number;
  /** How far its clock is ahead of this instance's clock, to about a second. */
  readonly clockAheadMs: number;
  /** This and the following are absent if the member does not show them. */
  readonly quotaBytes?: number;
  /** Whether its history has been compacted. */
  readonly isCompacted?: boolean;
  /** Those of its command line: see `selectComparedFlags`. */
  readonly flags?: Flags;
}
