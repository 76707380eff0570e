/**
 * Reasons with codes. Programs compare the code and people read the text, so a reworded text changes no diagnosis.
 * Codes are part of the protocol: add new ones, but do not rename any.
 */

export type ReasonCode =
  | 'noLeader'
  | 'noMemberList'
  /** A read and write failed, for another cause than the next two. */
  | 'requestFailed'
  /** etcd rejects the agent because auth is on. */
  | 'authRejected'
  | 'tlsFailed'
  /** The member should serve TLS beside plain HTTP, and does not. */
  | 'tlsRefused'
  /** With etcd's name of the alarm: NOSPACE or CORRUPT. */
  | `alarm:${string}`
  | 'certificatesEnded'
  | 'lockHeld'
  /** A call to DynamoDB failed. */
  | 'recordUnreachable'
  /** An instance is starting a dormant cluster. */
  | 'resuming'
  /** The names of an adopted cluster, or the targets of the load balancer, could not be updated. */
  | 'namesNotUpdated'
  /** No program depends on this reason. */
  | 'other';

export interface Reason {
  readonly code: ReasonCode;
  readonly text: string;
}

export interface Reasons {
  readonly reasons: readonly string[];
  /** The code of each reason, in the same order. */
  readonly codes?: readonly ReasonCode[];
}

/** Returns the same error, with a code for `getReasonCode`. */
export function withCode(error: Error, reasonCode: ReasonCode): Error {
  return Object.assign(error, { reasonCode });
}

export function getReasonCode({ reasonCode }: Error & { readonly reasonCode?: ReasonCode }): ReasonCode {
  return reasonCode ?? 'other';
}

/** Returns why a member is not healthy; none if it is healthy. */
export function listHealthReasons({
  reasons = [],
  codes = [],
}: Partial<Reasons> & { readonly verdict: string }): readonly Reason[] {
  return reasons.map((text, index) => ({ text, code: codes[index] ?? 'other' }));
}

/** Returns the name of the alarm that a reason is about; null if it is about the member itself. */
export function getAlarmName({ code }: Reason): string | null {
  return code.startsWith('alarm:') ? code.slice('alarm:'.length) : null;
}
