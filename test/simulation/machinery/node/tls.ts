/** TLS of simulated connections: both ends check each other's certificate, and nothing is encrypted. */
import { X509Certificate } from 'node:crypto';
import { fault } from './fault.ts';

/** Certificate and trusted authorities, each PEM. */
export interface Presented {
  readonly cert: string;
  readonly ca: string;
  /** False for a client that only times the handshake, and has neither of them. */
  readonly rejectUnauthorized?: boolean;
}

/** How a server identifies itself. */
export interface Secured {
  /** Called for each handshake. */
  presented(): Presented;
  /** Whether it also accepts plain HTTP. */
  readonly takesPlain: boolean;
}

/**
 * @param client null: plain HTTP
 * @param server undefined: plain HTTP
 * @returns the error that the client gets; null if both accept each other
 */
export function handshakeFault(client: Presented | null, server: Secured | undefined, nowMs: number): Error | null {
  if (client === null) return server === undefined || server.takesPlain ? null : fault('ECONNRESET', 'read');
  if (server === undefined) return fault('EPROTO', 'write');
  // In TLS 1.3, a client completes its handshake before the server judges its certificate.
  if (client.rejectUnauthorized === false) return null;
  const { cert, ca } = server.presented();
  if (!isTrusted(cert, client.ca, nowMs)) return fault('CERT_HAS_EXPIRED', 'verify');
  return isTrusted(client.cert, ca, nowMs) ? null : fault('ECONNRESET', 'read');
}

interface Issued {
  readonly fromMs: number;
  readonly toMs: number;
}

const issued = new Map<string, Issued | null>();

function isTrusted(cert: string, ca: string, nowMs: number): boolean {
  const key = cert + ca;
  const known = issued.get(key);
  const found = known === undefined ? issuedBy(cert, ca) : known;
  issued.set(key, found);
  return found !== null && found.fromMs <= nowMs && nowMs <= found.toMs;
}

/** Returns null if none of the authorities has issued the certificate. */
function issuedBy(cert: string, ca: string): Issued | null {
  const one = new X509Certificate(cert);
  const authorities = ca.match(/-----BEGIN[\s\S]+?END CERTIFICATE-----/g) ?? [];
  const isIssuer = (authority: X509Certificate) => one.checkIssued(authority) && one.verify(authority.publicKey);
  if (!authorities.some((pem) => isIssuer(new X509Certificate(pem)))) return null;
  return { fromMs: Date.parse(one.validFrom), toMs: Date.parse(one.validTo) };
}
