/** HTTP with a timeout for the whole exchange, based on node:http: global fetch costs 23 MiB of resident memory. */
import {
  Agent,
  type ClientRequest,
  request as httpRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
} from 'node:http';
import { toReusedTlsOptions, toTlsOptions } from './tlsOptions.ts';

/** The client certificate of this process and the authorities that it trusts; each PEM. */
export interface TlsIdentity {
  readonly certificate: string;
  readonly key: string;
  /** One certificate or several. */
  readonly authorities: string;
  /** For gRPC: the address that the server's certificate must have. Absent: that of the URL. */
  readonly serverAddress?: string;
}

export interface HttpRequest {
  readonly method: string;
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Milliseconds for the whole exchange. */
  readonly timeoutMs: number;
  /** Longest answer in bytes. Default: 4 MiB. */
  readonly longestAnswer?: number;
  /** Gets the chunks of a response with the status 200 instead of `body`, and returns whether it needs more. */
  readonly consume?: (chunk: Buffer) => boolean;
  /** For `https:` URLs. Absent: no client certificate, and Node's default authorities. */
  readonly tls?: TlsIdentity;
  /** Opens a connection for this request only, with a full TLS handshake. Absent: reuses an open connection. */
  readonly newConnection?: boolean;
}

export interface HttpAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** The server was reached, but the TLS handshake failed. No request was sent. */
export class HandshakeFailed extends Error {
  override readonly name = 'HandshakeFailed';
}

const plainAgent = new Agent({ keepAlive: true });
/** One agent per identity, since a connection belongs to the identity that opened it. */
const secureAgents = new WeakMap<TlsIdentity | typeof anonymous, Agent>();
const anonymous = {};

/** Loaded on first use: TLS costs 7 MB of resident memory. */
async function overTls({ tls, newConnection }: HttpRequest): Promise<{ agent: Agent; request: typeof httpRequest }> {
  const https = await import('node:https');
  const known = newConnection ? undefined : secureAgents.get(tls ?? anonymous);
  if (known !== undefined) return { agent: known, request: https.request };
  if (newConnection) {
    const options = tls && (await toReusedTlsOptions(tls));
    // A resumed session does not show the certificate.
    return { agent: new https.Agent({ maxCachedSessions: 0, ...options }), request: https.request };
  }
  const agent = new https.Agent({ keepAlive: true, ...(tls && toTlsOptions(tls)) });
  secureAgents.set(tls ?? anonymous, agent);
  return { agent, request: https.request };
}

const usualAnswer = 4 * 1024 * 1024;

/** @throws Error with the URL if the response was incomplete at the deadline */
export async function exchange(request: HttpRequest): Promise<HttpAnswer> {
  return read(request, await open(request));
}

/** Reads the rest of a response. Throws like `exchange`. */
async function read(
  request: Pick<HttpRequest, 'method' | 'url' | 'longestAnswer' | 'consume'>,
  response: IncomingMessage,
): Promise<HttpAnswer> {
  const { longestAnswer = usualAnswer, consume } = request;
  const chunks: Buffer[] = [];
  let size = 0;
  try {
    for await (const chunk of response) {
      if (consume !== undefined && response.statusCode === 200) {
        if (consume(chunk as Buffer)) continue;
        break;
      }
      size += (chunk as Buffer).length;
      if (size > longestAnswer) throw new Error(`the answer is longer than ${longestAnswer} bytes`);
      chunks.push(chunk as Buffer);
    }
  } catch (error) {
    throw new Error(`${request.method} ${request.url}: ${(error as Error).message}`, { cause: error });
  }
  return { status: response.statusCode ?? 0, headers: response.headers, body: Buffer.concat(chunks).toString('utf8') };
}

/** Returns the response once its headers have arrived. The timeout also covers the body. Throws HandshakeFailed. */
export async function open(request: HttpRequest): Promise<IncomingMessage> {
  const { method, url, headers = {}, body, timeoutMs, newConnection } = request;
  const { agent, request: send } = url.startsWith('https:')
    ? await overTls(request)
    : { agent: newConnection ? new Agent() : plainAgent, request: httpRequest };
  const signal = AbortSignal.timeout(timeoutMs);
  return new Promise((resolve, reject) => {
    const outgoing = send(url, {
      method,
      agent,
      signal,
      headers: {
        ...headers,
        ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }),
      },
    });
    const shakesHands = url.startsWith('https:') && awaitsHandshake(outgoing);
    outgoing.once('error', (error) => {
      // The server closed the idle connection at the moment of the request (Node: http, request.reusedSocket).
      const wasIdle = outgoing.reusedSocket && (error as NodeJS.ErrnoException).code === 'ECONNRESET';
      if (wasIdle && method === 'GET') return resolve(open({ ...request, newConnection: true }));
      const why = signal.aborted
        ? `no answer within ${timeoutMs} ms`
        : error.message || String((error as NodeJS.ErrnoException).code);
      const Kind = shakesHands && !signal.aborted && shakesHands() ? HandshakeFailed : Error;
      reject(Object.assign(new Kind(`${method} ${url}: ${why}`, { cause: error }), { isLate: signal.aborted }));
    });
    outgoing.once('response', resolve);
    outgoing.end(body);
  });
}

/** @returns a function that returns whether the server is connected and the handshake is not complete */
function awaitsHandshake(outgoing: ClientRequest): () => boolean {
  let [connected, secured] = [false, false];
  outgoing.once('socket', (socket) => {
    secured = outgoing.reusedSocket;
    // A reused socket would accumulate listeners.
    if (secured) return;
    socket.once('connect', () => {
      connected = true;
    });
    socket.once('secureConnect', () => {
      secured = true;
    });
  });
  return () => connected && !secured;
}
