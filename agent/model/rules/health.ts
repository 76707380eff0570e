/** Decides from an observation whether a member is healthy, and returns the reasons if it is not. */
import type { Reason, ReasonCode, Reasons } from '../reports/reasons.ts';

export type HealthVerdict =
  | { readonly verdict: 'healthy' }
  /** Waiting may help. */
  | ({ readonly verdict: 'converging' } & Reasons)
  /** Waiting does not help. */
  | ({ readonly verdict: 'unhealthy' } & Reasons);

/** An observation of a member; null: not available. */
export interface ObservedStatus {
  readonly name: string;
  readonly processRunning: boolean;
  readonly crashLooping: boolean;
  /** X.Y.Z from `/version`. */
  readonly serverVersion: string | null;
  readonly clusterVersion: string | null;
  readonly leaderId: string | null;
  /** Why etcd has not reported its leader; absent: it has, or it has reported none. */
  readonly statusError?: string;
  readonly learner: boolean;
  /**
   * Whether this member answered a linearizable read and applied a change, or the error. A rejection because of an
   * alarm is not an error.
   */
  readonly readAndWrite:
    | { readonly ok: true }
    | { readonly ok: false; readonly error: string; readonly code?: ReasonCode; readonly isTimeout?: boolean };
  /** Names of the listed members. */
  readonly members: readonly string[] | null;
  /** NOSPACE or CORRUPT. An alarm of any member stops the writes of all. */
  readonly alarms: readonly string[];
  /**
   * Whether it offers HTTP/2. Only observed for 3.0 with TLS, whose v3 API depends on it (`TlsFacts.v3Api`); null
   * otherwise, or if unknown.
   */
  readonly offersHttp2: boolean | null;
  /** It should serve TLS beside plain HTTP, and does not. Absent: not known. */
  readonly refusesTls?: boolean;
}

export interface HealthExpectation {
  /** X.Y.Z; null: any. */
  readonly version: string | null;
  /** Names that the member must list; empty: any. */
  readonly members: readonly string[];
}

/**
 * A member is healthy only if it answered a linearizable read and write. `/health` also returns healthy for a member
 * that rejects every request (etcd 3.5 with replayed cluster versions: `etcdserver: not capable`).
 */
export function judgeHealth(status: ObservedStatus, expected: HealthExpectation): HealthVerdict {
  const broken = listLastingReasons(status, expected);
  if (broken.length > 0) return notHealthy('unhealthy', broken);
  const missing = listPassingReasons(status, expected);
  return missing.length > 0 ? notHealthy('converging', missing) : { verdict: 'healthy' };
}

function notHealthy(verdict: 'converging' | 'unhealthy', found: readonly Reason[]): HealthVerdict {
  return { verdict, reasons: found.map(({ text }) => text), codes: found.map(({ code }) => code) };
}

const otherReason = (text: string): Reason => ({ code: 'other', text });

/** Returns the reasons that waiting does not remove. */
function listLastingReasons(status: ObservedStatus, expected: HealthExpectation): Reason[] {
  const reasons: Reason[] = [];
  if (status.crashLooping) reasons.push(otherReason(`etcd on ${status.name} exits repeatedly`));
  if (status.offersHttp2 === false) reasons.push(otherReason(describeMissingHttp2(status.name)));
  reasons.push(...status.alarms.map(describeAlarm));
  if (expected.version !== null && status.serverVersion !== null && status.serverVersion !== expected.version) {
    reasons.push(otherReason(`${status.name} runs etcd ${status.serverVersion}, not ${expected.version}`));
  }
  return reasons;
}

/** Returns the same text for every member, since an alarm is one problem of the whole cluster. */
function describeAlarm(alarm: string): Reason {
  return { code: `alarm:${alarm}`, text: `the cluster refuses writes: it has the alarm ${alarm}` };
}

/**
 * Returns whether the member counts for the quorum and serves clients, which is also true while an alarm stops writes.
 */
export function answersReads({ readAndWrite, leaderId }: ObservedStatus): boolean {
  return readAndWrite.ok && leaderId !== null;
}

/**
 * Detected at the first handshake, while a mixed cluster still serves the v2 API. The release can be rolled back until
 * the cluster version is 3.0.
 */
export function describeMissingHttp2(name: string): string {
  return `etcd on ${name} was built so that its v3 API does not work over TLS (with Go 1.7 or newer: etcd issue 6455): use the official release`;
}

/** Returns the reasons that can disappear while the member starts or catches up. */
function listPassingReasons(status: ObservedStatus, expected: HealthExpectation): Reason[] {
  if (!status.processRunning) return [otherReason(`etcd on ${status.name} is not running`)];
  if (status.serverVersion === null) return [otherReason(`etcd on ${status.name} does not answer /version`)];
  const reasons: Reason[] = [];
  if (status.leaderId === null) reasons.push({ code: 'noLeader', text: describeMissingLeader(status) });
  if (status.learner) reasons.push(otherReason(`${status.name} is still a learner`));
  if (status.refusesTls)
    reasons.push({ code: 'tlsRefused', text: `${status.name} serves plain HTTP, but refuses TLS connections` });
  if (!status.readAndWrite.ok) {
    const { code = 'requestFailed', error } = status.readAndWrite;
    reasons.push({ code, text: `a read and write at ${status.name} failed: ${error}` });
  }
  return [...reasons, ...listMemberListReasons(status, expected.members)];
}

function describeMissingLeader({ name, statusError }: ObservedStatus): string {
  return statusError === undefined ? `${name} sees no leader` : `${name} does not report its leader: ${statusError}`;
}

function listMemberListReasons(status: ObservedStatus, expected: readonly string[]): Reason[] {
  if (status.members === null) return [{ code: 'noMemberList', text: `${status.name} does not list the members` }];
  const listed = status.members;
  const absent = expected.filter((name) => !listed.includes(name));
  const surplus = expected.length === 0 ? [] : listed.filter((name) => !expected.includes(name));
  return [
    ...absent.map((name) => `${status.name} does not list the member ${name}`),
    ...surplus.map((name) => `${status.name} lists a member ${name || '(not started yet)'} that is not expected`),
  ].map(otherReason);
}
