/** The URLs of a member for each transport, and the certificates that etcd reads only when it starts. Pure. */
import { clientPort, clientUrl, peerUrl } from '../dns/addresses.ts';
import type { BootstrapRecord, TransportRecord } from '../record/record.ts';
import { type TransportMode, transports } from '../record/start.ts';
import { getMinorFacts } from '../versions/minors.ts';
import type { AccessOfStart } from './takenBack.ts';

/**
 * Returns the next step of a migration; null at its end. Every member must serve both transports before one serves only
 * the new one.
 */
export function nextTransport(from: TransportMode, to: TransportMode): TransportMode | null {
  const here = transports.indexOf(from);
  const there = transports.indexOf(to);
  return here === there ? null : (transports[here + Math.sign(there - here)] ?? null);
}

/**
 * Port on which a 2.x member serves TLS beside HTTP, since it cannot serve both on one port (measured; 3.0 and later
 * can). It is not a registered port of etcd.
 */
export const besidePort = 2381;

export interface Urls {
  /** Client and peer URLs that etcd listens on. */
  readonly listenClients: readonly string[];
  /** Client URLs in the member list. */
  readonly advertiseClients: readonly string[];
  readonly peer: string;
}

/**
 * @param version X.Y.Z
 * @param address private IPv4
 * @param keepsBeside whether a release that can serve both on one port also uses `besidePort`
 */
export function buildMemberUrls(version: string, address: string, transport: TransportMode, keepsBeside = false): Urls {
  const plain = clientUrl(address);
  const secure = clientUrl(address, true);
  const { onePort } = getMinorFacts(version).tls;
  const beside = onePort && !keepsBeside ? [] : [`https://${address}:${besidePort}`];
  const peer = peerUrl(address, transport === 'tls');
  switch (transport) {
    case 'plain':
      return { listenClients: [plain], advertiseClients: [plain], peer };
    case 'both':
      // Clients that follow the member list have no certificate yet.
      return { listenClients: [plain, ...(onePort ? [secure] : []), ...beside], advertiseClients: [plain], peer };
    case 'tls':
      // Keeps the additional port for clients that still use it.
      return { listenClients: [secure, ...beside], advertiseClients: [secure], peer };
  }
}

/**
 * Returns the port on which a member serves TLS.
 * @param isApart whether the client port is left to clients without TLS, so that they can be counted
 */
export function securePort(version: string, transport: TransportMode, isApart = false): number {
  return transport === 'both' && (isApart || !getMinorFacts(version).tls.onePort) ? besidePort : clientPort;
}

export interface ClusterTransport {
  /** The last transport that all members served, which clients use. */
  readonly settled: TransportMode;
  /** Whether a migration may be in progress. */
  readonly moving: boolean;
}

export function clusterTransport(
  bootstrap: Pick<BootstrapRecord, 'members'> | null,
  record: TransportRecord | null,
): ClusterTransport {
  if (record !== null) return { settled: record.settled, moving: record.moving !== undefined };
  const secure = bootstrap?.members.some((member) => member.peerUrl.startsWith('https://'));
  return { settled: secure ? 'tls' : 'plain', moving: false };
}

/**
 * Returns the transport of new members. During a migration, also an abandoned one, they serve both. A cluster that
 * serves only TLS is opened to plain HTTP by the migration itself, and not by a new member.
 */
export function newMemberTransport({ settled, moving }: ClusterTransport): TransportMode {
  return moving && settled !== 'tls' ? 'both' : settled;
}

/** The certificates of an instance, on its disk or at the start of its etcd. */
export interface CertificateFiles {
  /** SHA-256 fingerprints of the trusted CA certificates: 64 hex digits, lower case, sorted. */
  readonly trusted: readonly string[];
  /** Fingerprint of the CA that signed all of them; empty if there are several. */
  readonly issuer: string;
  /** Serial numbers, hex. */
  readonly serials: readonly string[];
  /** Fingerprints of the CA certificates of an adopted cluster, which are trusted too. Absent: none. */
  readonly trustedOld?: readonly string[];
}

export interface CertificatesAtStart extends CertificateFiles, AccessOfStart {}

/** Requirements for a member's certificates; fingerprints as in `CertificateFiles`. */
export interface WantedCertificates {
  /** Exactly these; empty: any. */
  readonly trusted: readonly string[];
  /** Fingerprint of the signing CA; empty: any. */
  readonly issuer: string;
}

export function certificatesFit(
  has: Pick<CertificateFiles, 'trusted' | 'issuer'>,
  { trusted, issuer }: WantedCertificates,
): boolean {
  const same = trusted.length === 0 || [...has.trusted].sort().join() === [...trusted].sort().join();
  return same && (issuer === '' || has.issuer === issuer);
}

/**
 * Returns a text that changes if etcd must restart for its certificates. Every version reads the CA files only at its
 * start, and up to 3.1 also its own certificates (CHANGELOG-3.2).
 */
export function identifyCertificatesAtStart(
  version: string,
  { trusted, trustedOld = [], serials }: CertificateFiles,
): string {
  return [...trusted, ...trustedOld, ...(getMinorFacts(version).tls.reloads ? [] : serials)].join(' ');
}
