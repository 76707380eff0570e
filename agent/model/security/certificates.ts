/** The request to the certificate signer and its response, and the common names that both sides rely on. Pure. */

import type { Problem } from '../reports/problems.ts';
import type { IdentityProof } from './callerIdentity.ts';

/**
 * `server`: etcd's client port (and its JSON gateway, which connects to that port with the same certificate); `peer`:
 * both ends of peer connections; `client`: the agent as a client of etcd.
 */
export const certificateUses = ['server', 'peer', 'client'] as const;

export type CertificateUse = (typeof certificateUses)[number];

/**
 * The common name of each use. The server's has none: etcd uses the common name of a client certificate as the user
 * name, and its gateway connects with the server's certificate (etcd issue 9785, pull request 10366; documentation:
 * Role-based access control, "Using TLS Common Name"). `--peer-cert-allowed-cn` requires the peers' name, so that
 * client certificates are rejected on the peer port.
 */
export const commonNames = {
  server: null,
  peer: 'etcd-appliance-peer',
  client: 'etcd-appliance-agent',
} as const satisfies Record<CertificateUse, string | null>;

/** Payload of the invocation. The signer decides the certificate's content, except for the key. */
export interface CertificateRequest {
  readonly keys: PublicKeys;
  /** Signed for the hash of `signedKeys(keys)`. */
  readonly identity: IdentityProof;
}

/** PEM of a P-256 public key for each use (SubjectPublicKeyInfo). */
export type PublicKeys = Readonly<Partial<Record<CertificateUse, string>>>;

/** Returns the text whose SHA-256 the proof of identity contains: each key with its use. */
export function signedKeys(keys: PublicKeys): string {
  return JSON.stringify(certificateUses.map((use) => keys[use] ?? null));
}

export interface CertificateAnswer {
  readonly certificates: Readonly<Partial<Record<CertificateUse, IssuedCertificate>>>;
  /** PEM of the trusted CA certificates, the signing one first. There are several while a CA is being replaced. */
  readonly trusted: readonly string[];
}

export interface IssuedCertificate {
  /** PEM of the certificate only. Its issuer is one of `trusted`. */
  readonly certificate: string;
  /** Hex. */
  readonly serial: string;
  /** ISO 8601 */
  readonly notBefore: string;
  /** ISO 8601 */
  readonly notAfter: string;
}

/** The response if no certificate was issued. */
export interface CertificateRefusal {
  readonly refused: RefusalCode;
  /** One sentence. */
  readonly why: string;
}

export type RefusalCode =
  /** The payload is not a `CertificateRequest`. */
  | 'malformed'
  /** The proof of identity is older than a minute, or from the future. */
  | 'notCurrent'
  /** STS rejects the proof of identity, or it does not belong to the cluster's instance role. */
  | 'wrongCaller'
  /** The key is not the PEM of a P-256 public key. */
  | 'wrongKey'
  /** The instance sent more requests within an hour than an agent needs. */
  | 'tooMany'
  /** EC2 does not know the instance, or it is not running. */
  | 'notRunning'
  /** The instance is running, but not in this cluster's group. */
  | 'notInCluster'
  /** A call to AWS failed, for example because the signing key is disabled. */
  | 'failed';

/** Of an existing certificate, in epoch milliseconds. */
export interface Validity {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/**
 * Returns whether half of the lifetime has passed, or a longer lifetime is wanted. The other half is left for retries.
 * @param days the setting `certificateDays`
 */
export function isRenewalDue({ notBeforeMs, notAfterMs }: Validity, nowMs: number, days = 0): boolean {
  return nowMs >= (notBeforeMs + notAfterMs) / 2 || notAfterMs - notBeforeMs < days * 86_400_000;
}

/** Share of the lifetime that is left when a missing renewal is reported. */
export const lateShare = 0.4;

export interface Renewal {
  /** Instance id. */
  readonly name: string;
  /** Validity of the certificate that expires first. */
  readonly validity: Validity;
  readonly nowMs: number;
  /** The signer's error in the last attempt; null: none. */
  readonly failure: string | null;
}

/** Returns null while there is enough time, or if the last attempt succeeded. */
export function notRenewedProblem({ name, validity, nowMs, failure }: Renewal): Problem | null {
  const { notBeforeMs, notAfterMs } = validity;
  const isLate = notAfterMs - nowMs < lateShare * (notAfterMs - notBeforeMs);
  // Certificates with a lifetime of minutes are backdated, so half of it may be over from the start.
  if (nowMs < notAfterMs && (!isLate || failure === null)) return null;
  const at = new Date(notAfterMs).toISOString();
  const effect =
    nowMs < notAfterMs
      ? `the certificates of ${name} expire at ${at}, and from then on it refuses clients and members`
      : `${name} refuses new connections of clients and members: its certificates expired at ${at}`;
  const why = failure ?? 'the agent has not tried since its start, and does so within a minute';
  const code = nowMs < notAfterMs ? 'other' : 'certificatesEnded';
  return {
    text: `${effect}. They were not renewed: ${why}`,
    heading: 'certificates-not-renewed',
    code,
    member: name,
    since: at,
    cause: why,
  };
}
