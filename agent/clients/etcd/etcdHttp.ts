/**
 * HTTP requests to etcd's client port: plain, or by TLS with this process's certificate, which is valid for all
 * members. `presentToEtcd` sets which of them is used.
 */
import { clientPort, httpPort } from '#model/dns/addresses.ts';
import { exchange, HandshakeFailed, type HttpAnswer, type HttpRequest, type TlsIdentity } from '../http.ts';
import { type Handshake, handshakeWith } from './etcdHandshake.ts';

export type EtcdRequest = Omit<HttpRequest, 'url' | 'tls'> & {
  /** Private IPv4 address of the member, with a port if it is not etcd's default. */
  readonly address: string;
  /** Absolute path, such as `/version`. */
  readonly path: string;
};

let presented: TlsIdentity | null = null;
let takesPlain = true;

/**
 * Sets how etcd is reached from the next request on.
 * @param identity null: plain HTTP
 * @param orPlain whether to fall back to plain HTTP for members without TLS, during a migration
 */
export function presentToEtcd(identity: TlsIdentity | null, orPlain = identity === null): void {
  presented = identity;
  takesPlain = orPlain;
}

/** null: plain HTTP. */
export function presentedToEtcd(): TlsIdentity | null {
  return presented;
}

/** The URL that is tried first. */
export function etcdUrl(address: string, path = ''): string {
  return `${presented === null ? 'http' : 'https'}://${withPort(address)}${path}`;
}

function withPort(address: string): string {
  return /:\d+$/.test(address) ? address : `${address}:${clientPort}`;
}

/** Addresses that last answered on `httpPort`. Members change their ports one at a time, so no setting tells. */
const separate = new Set<string>();

export interface OwnV2Requests {
  sent: number;
  ended: number;
  /** etcd does not count a request that its v2 auth rejects. */
  unauthorized: number;
}

const noV2Requests: Readonly<OwnV2Requests> = { sent: 0, ended: 0, unauthorized: 0 };
const ownV2Requests = new Map<string, OwnV2Requests>();

/** Returns this process's requests for v2 keys at an address. etcd's counters do not tell them from a client's. */
export function getOwnV2Requests(address: string): Readonly<OwnV2Requests> {
  return { ...(ownV2Requests.get(address) ?? noV2Requests) };
}

/** @throws Error with the URL if the response was incomplete at the deadline */
export async function exchangeWithEtcd(request: EtcdRequest): Promise<HttpAnswer> {
  if (!request.path.startsWith('/v2/keys')) return exchangeOnHttpPort(request);
  const own = ownV2Requests.get(request.address) ?? { ...noV2Requests };
  ownV2Requests.set(request.address, own);
  own.sent++;
  try {
    const answer = await exchangeOnHttpPort(request);
    if (answer.status === 401) own.unauthorized++;
    return answer;
  } finally {
    own.ended++;
  }
}

async function exchangeOnHttpPort({ address, path, ...request }: EtcdRequest): Promise<HttpAnswer> {
  const send = (isSeparate: boolean) =>
    reachEtcd(isSeparate ? `${address}:${httpPort}` : address, (origin, tls) =>
      exchange({ ...request, url: `${origin}${path}`, ...(tls && { tls }) }),
    );
  const wasSeparate = separate.has(address);
  try {
    return await send(wasSeparate);
  } catch (error) {
    const { code = '' } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException;
    // A port for gRPC alone closes the connection, or answers in HTTP/2.
    const mayBeGrpc = presented !== null && !address.includes(':') && /^(ECONNRESET|EPIPE|HPE_)/.test(code);
    if (wasSeparate ? code !== 'ECONNREFUSED' : !mayBeGrpc) throw error;
    const answer = await send(!wasSeparate).catch(() => Promise.reject(error));
    separate[wasSeparate ? 'delete' : 'add'](address);
    return answer;
  }
}

/**
 * Sends by TLS if this process has a certificate for etcd. Falls back to plain HTTP if the member does not support TLS
 * and that is allowed.
 * @param send gets `https://ADDRESS:PORT`, and throws HandshakeFailed if the member does not support TLS
 */
export async function reachEtcd<Answer>(
  address: string,
  send: (origin: string, tls: TlsIdentity | null) => Promise<Answer>,
): Promise<Answer> {
  const plain = () => send(`http://${withPort(address)}`, null);
  if (presented === null) return plain();
  if (!takesPlain) return send(etcdUrl(address), presented);
  return send(etcdUrl(address), presented).catch((error: Error) => {
    if (error instanceof HandshakeFailed) return plain();
    throw error;
  });
}

/** Returns null for plain HTTP, or if the connection fails. */
export async function shakeHands(address: string, timeoutMs: number, port = clientPort): Promise<Handshake | null> {
  return presented === null ? null : handshakeWith(address, presented, timeoutMs, port);
}
