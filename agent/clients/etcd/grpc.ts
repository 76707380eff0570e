/** gRPC calls over HTTP/2 (grpc.io: gRPC over HTTP2) with timeouts. */
import type { ClientHttp2Stream, IncomingHttpHeaders } from 'node:http2';
import { HandshakeFailed } from '../http.ts';
import { acquire, type GrpcConnection, type GrpcPlace, release } from './grpcConnections.ts';

export interface GrpcRequest extends GrpcPlace {
  /** `/PACKAGE.SERVICE/METHOD` */
  readonly method: string;
  readonly message: Buffer;
  /** Additional headers. */
  readonly metadata?: Readonly<Record<string, string>>;
  /** Whether a unary call may be sent again if its connection turns out to be broken. */
  readonly repeatable?: boolean;
  /** Longest message of the response, in bytes. Absent: any. */
  readonly longestMessage?: number | undefined;
}

/** The server rejected the call. */
export class GrpcError extends Error {
  override readonly name = 'GrpcError';
  /** gRPC status code, such as 7 for "permission denied". */
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** A connection that earlier calls have used has failed before the deadline, as after a reboot of the server. */
class ConnectionLost extends Error {}

/**
 * Yields the messages of the response as they arrive.
 * @throws GrpcError if the server rejects the call; HandshakeFailed; Error if the response was incomplete at the
 * deadline
 */
export async function* grpcMessages(
  request: GrpcRequest,
  signal = AbortSignal.timeout(request.timeoutMs),
): AsyncGenerator<Buffer> {
  const { url, method, message, timeoutMs, longestMessage } = request;
  const headers = { ':method': 'POST', ':path': method, 'content-type': 'application/grpc', te: 'trailers' };
  const connection = await acquire(request);
  const isReused = connection.isEstablished;
  let isSuspect = false;
  try {
    if (!isReused) await established(connection, signal);
    const stream = connection.session.request({ ...headers, ...request.metadata }, { signal });
    const status = statusOf(stream);
    status.catch(() => undefined);
    stream.end(framed(message));
    yield* unframed(stream, longestMessage);
    const { code, words } = await status;
    if (code !== 0) throw new GrpcError(code, words);
  } catch (error) {
    if (error instanceof GrpcError || error instanceof HandshakeFailed) throw error;
    // After a partition, TCP may take two minutes to retransmit (TCP_RTO_MAX), while a new connection works at once.
    isSuspect = true;
    const why = signal.aborted ? `no answer within ${timeoutMs} ms` : (error as Error).message;
    const Kind = isReused && !signal.aborted && !(error instanceof RangeError) ? ConnectionLost : Error;
    throw Object.assign(new Kind(`${url}${method}: ${why}`, { cause: error }), { isLate: signal.aborted });
  } finally {
    release(connection, isSuspect);
  }
}

function established(connection: GrpcConnection, signal: AbortSignal): Promise<unknown> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    signal.addEventListener('abort', () => reject(signal.reason), { once: true });
    connection.established.then(resolve, reject);
  });
}

/** Returns the only message of a unary call. Throws like `grpcMessages`. */
export async function grpcMessage(request: GrpcRequest): Promise<Buffer> {
  const signal = AbortSignal.timeout(request.timeoutMs);
  async function attempt(): Promise<Buffer> {
    let last: Buffer | null = null;
    for await (const message of grpcMessages(request, signal)) last = message;
    if (last === null) throw new Error(`${request.url}${request.method}: there was no message in the answer`);
    return last;
  }
  return attempt().catch((error: Error) => {
    if (request.repeatable && error instanceof ConnectionLost) return attempt();
    throw error;
  });
}

interface Status {
  readonly code: number;
  readonly words: string;
}

/** Reads the status from the trailers, or from the headers if there are no trailers. */
function statusOf(stream: ClientHttp2Stream): Promise<Status> {
  return new Promise((resolve, reject) => {
    const readStatus = (headers: IncomingHttpHeaders) => {
      const code = headers['grpc-status'];
      if (code !== undefined)
        resolve({ code: Number(code), words: decodeURIComponent(String(headers['grpc-message'] ?? '')) });
    };
    stream.once('response', readStatus);
    stream.once('trailers', readStatus);
    stream.once('close', () => reject(new Error('the connection ended before the answer')));
  });
}

/** A flag for compression, and the length. */
const headBytes = 5;

/** Without compression. */
export function framed(message: Buffer): Buffer {
  const head = Buffer.alloc(headBytes);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

/** @throws RangeError if a message is too long */
export async function* unframed(
  stream: AsyncIterable<Buffer>,
  longestMessage = Number.POSITIVE_INFINITY,
): AsyncGenerator<Buffer> {
  let chunks: Buffer[] = [];
  let [received, needed] = [0, headBytes];
  for await (const chunk of stream) {
    chunks.push(chunk);
    received += chunk.length;
    // The chunks of a long message are joined once, not as each arrives.
    while (received >= needed) {
      const rest = chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks);
      const length = rest.readUInt32BE(1);
      if (length > longestMessage) throw new RangeError(`the answer is longer than ${longestMessage} bytes`);
      [chunks, needed] = [[rest], headBytes + length];
      if (received < needed) break;
      yield rest.subarray(headBytes, needed);
      [chunks, received, needed] = [[rest.subarray(needed)], received - needed, headBytes];
    }
  }
  if (received > 0) throw new Error('the response was truncated');
}
