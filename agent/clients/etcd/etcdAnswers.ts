/**
 * Parses responses of etcd's client API into the same types for the v2 API and the v3 gateway. Ids have the format of
 * etcdctl.
 */

import type { RaisedAlarm } from '#model/data/databaseSpace.ts';
import { withCode } from '#model/reports/reasons.ts';
import { commonNames } from '#model/security/certificates.ts';
import { findProgrammingError } from '../../host/errors.ts';
import type { HttpAnswer } from '../http.ts';
import { authRefusal } from './etcdCall.ts';

export interface ListedMember {
  readonly id: string;
  /** Empty while the member has not started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** Empty while the member has not started. */
  readonly clientUrls?: readonly string[];
  readonly isLearner: boolean;
}

export interface MemberList {
  readonly clusterId: string;
  readonly members: readonly ListedMember[];
}

export function parseV2Members(answer: HttpAnswer): MemberList {
  type V2Member = { id: string; name?: string; peerURLs?: unknown; clientURLs?: unknown };
  const { members = [] } = requireSuccess(answer, '/v2/members') as { members?: V2Member[] };
  return {
    clusterId: trimZeros(String(answer.headers['x-etcd-cluster-id'] ?? '')),
    members: members.map(({ id, name = '', peerURLs, clientURLs }) => ({
      id: trimZeros(id),
      name,
      peerUrls: parseTexts(peerURLs),
      clientUrls: parseTexts(clientURLs),
      isLearner: false,
    })),
  };
}

export function parseV3Members(answer: Record<string, unknown>): MemberList {
  type V3Member = { ID?: string; name?: string; peerURLs?: unknown; clientURLs?: unknown; isLearner?: boolean };
  const { header, members = [] } = answer as { header?: { cluster_id?: string }; members?: V3Member[] };
  return {
    clusterId: toHexId(header?.cluster_id),
    members: members.map(({ ID, name = '', peerURLs, clientURLs, isLearner = false }) => ({
      id: toHexId(ID),
      name,
      peerUrls: parseTexts(peerURLs),
      clientUrls: parseTexts(clientURLs),
      isLearner,
    })),
  };
}

/** Go encodes an unset list as `null`. */
function parseTexts(list: unknown): readonly string[] {
  return Array.isArray(list) ? list.filter((one) => typeof one === 'string') : [];
}

/**
 * Parses the alarms in Status, which lists them among other errors: `memberID:1234 alarm:NOSPACE`, without an id if it
 * is 0.
 */
export function parseAlarms(errors: unknown): readonly RaisedAlarm[] {
  return ((errors as readonly string[] | undefined) ?? []).flatMap((error) => {
    const [, memberId = '0', alarm] = /^(?:memberID:(\d+)\s+)?alarm:(\w+)/.exec(error) ?? [];
    return alarm === undefined ? [] : [{ memberId: toHexId(memberId), alarm }];
  });
}

/** etcd has answered a request with an error. */
class Rejected extends Error {
  /** etcd's own message. */
  readonly reason: string;

  constructor(what: string, status: number, reason: string, hint = '') {
    super(`${what}: ${status} ${reason}${hint}`);
    this.reason = reason;
  }
}

export function requireSuccess({ status, body }: HttpAnswer, what: string): Record<string, unknown> {
  let answer: Record<string, unknown>;
  try {
    answer = JSON.parse(body) as Record<string, unknown>;
  } catch {
    throw new Rejected(what, status, body.slice(0, 200).trim());
  }
  if (status >= 200 && status < 300) return answer;
  const message = String(answer.message ?? answer.error ?? body.slice(0, 200));
  if (authRefusal.test(message)) throw withCode(new Rejected(what, status, message, authHint), 'authRejected');
  throw new Rejected(what, status, message);
}

/** What etcd and gRPC answer during an election, a start or a stop, or under load (etcd: rpctypes/error.go). */
const passingMessage =
  /no leader|leader changed|not leader|timed out|timeout|deadline exceeded|cancel|stopped|proposal dropped|too many requests|not capable|not ready|unavailable|closing|transport|auth store is old/i;
/** gRPC's `Unavailable`. */
const unavailableCode = /"code": ?14\b/;

/** Returns whether etcd can accept later what it has rejected with this response. */
export function canPass({ status, body }: HttpAnswer): boolean {
  return status === 503 || unavailableCode.test(body) || passingMessage.test(body);
}

/** As `canPass`, for the error of a call. One without a response can always pass. */
export function canErrorPass(error: Error): boolean {
  return error instanceof Rejected ? passingMessage.test(error.reason) : findProgrammingError(error) === null;
}

const authHint = ` (auth is on: the agents need a cluster with TLS and an etcd user ${commonNames.client} with the role root: docs/security.md, "Users of etcd")`;

/** The gateway returns 64-bit ids as decimal strings. */
export function toHexId(id: unknown): string {
  return id === undefined || id === null ? '' : BigInt(String(id)).toString(16);
}

export function trimZeros(id: string): string {
  return id.replace(/^0+(?=.)/, '');
}

export function nonZero(id: string): string | null {
  return id === '' || id === '0' ? null : id;
}
