/**
 * Calls etcd's v3 API through its JSON gateway, and by gRPC if auth is on. etcd then uses the common name of the client
 * certificate as the user name (documentation: Role-based access control, "Using TLS Common Name"). The gateway does
 * not support that: it rejects certificates with a common name (3.4 on), or treats the request as anonymous (before).
 */

import { decode, encode } from '#etcd/formats/protobuf.ts';
import { factsOf } from '#etcd/versions/minors.ts';
import { type HttpAnswer, read, type TlsIdentity } from '../http.ts';
import { etcdUrl, exchangeWithEtcd, openEtcd, presentedToEtcd, reachEtcd } from './etcdHttp.ts';
import { methodAt } from './etcdMethods.ts';
import { GrpcError, type GrpcRequest, grpcMessage, grpcMessages } from './grpc.ts';

export interface EtcdCall {
  readonly address: string;
  /** X.Y.Z of the etcd at the address. */
  readonly version: string;
  /** Path of the gateway without its prefix: `/kv/range`. */
  readonly path: string;
  /** Body in the gateway's format. */
  readonly body: object;
  readonly timeoutMs: number;
  /** As in HttpRequest, through the gateway. */
  readonly longestAnswer?: number;
  /** Calls by gRPC on a new connection, as a newly started 3.x client does. */
  readonly newConnection?: boolean;
  /** Calls by gRPC as another user than this process's certificate names. */
  readonly credentials?: EtcdCredentials | undefined;
}

/** A token from `Authenticate`, or a client certificate. */
export interface EtcdCredentials {
  readonly token?: string;
  readonly identity?: TlsIdentity;
}

/**
 * Errors of etcd while auth is on: for a common name through the gateway (embed/serve.go), and for a missing user or
 * role (auth/store.go: ErrUserEmpty, ErrUserNotFound, ErrPermissionDenied). Through the gateway they can refer to the
 * server itself, whose certificate the gateway uses.
 */
export const authRefusal = /CommonName of client|user name is empty|user( name)? not found|permission denied/;

/** Returns the response in the gateway's format. Throws if there was none before the deadline. */
export async function callEtcd(call: EtcdCall): Promise<HttpAnswer> {
  if (call.newConnection || call.credentials) return callByGrpc(call);
  const answer = await callGateway(call);
  return presentedToEtcd() !== null && isRefused(answer.status, answer.body) ? callByGrpc(call) : answer;
}

/** Calls anonymously: while auth is on, every request is rejected. Throws like `callEtcd`. */
export function callGateway({ version, path, body, newConnection: _, ...call }: EtcdCall): Promise<HttpAnswer> {
  const headers = { 'content-type': 'application/json' };
  const full = `${factsOf(version).gatewayPrefix}${path}`;
  return exchangeWithEtcd({ ...call, method: 'POST', path: full, headers, body: JSON.stringify(body) });
}

/** Calls by gRPC, also for methods that the release's gateway does not have. Throws like `callEtcd`. */
export async function callByGrpc(call: EtcdCall): Promise<HttpAnswer> {
  try {
    const message = await reachEtcd(call.address, (url, tls) => grpcMessage(grpcRequest(call, url, tls)));
    const answer = decode(methodAt(call.path).response, message);
    return { status: 200, headers: {}, body: JSON.stringify(answer) };
  } catch (error) {
    if (!(error instanceof GrpcError)) throw error;
    const { status, message } = error;
    return { status: 400, headers: {}, body: JSON.stringify({ code: status, message }) };
  }
}

function grpcRequest(call: EtcdCall, url: string, tls: TlsIdentity | null): GrpcRequest {
  const { path, body, timeoutMs, newConnection = false, credentials: { token, identity = tls } = {} } = call;
  const { name: method, request } = methodAt(path);
  const message = encode(request, { ...body });
  return { url, tls: identity, method, message, timeoutMs, newConnection, ...(token && { metadata: { token } }) };
}

export interface SnapshotChunk {
  readonly bytes: Buffer;
  /** Bytes of the database that follow. */
  readonly remaining: number;
}

/**
 * Yields the chunks of a snapshot of the database.
 * @throws Error if etcd rejects the call, or the stream is interrupted
 */
export async function* snapshotChunks(
  address: string,
  version: string,
  timeoutMs: number,
): AsyncGenerator<SnapshotChunk> {
  const call = { address, version, path: '/maintenance/snapshot', body: {}, timeoutMs };
  const path = `${factsOf(version).gatewayPrefix}${call.path}`;
  const headers = { 'content-type': 'application/json' };
  const request = { address, method: 'POST', path, headers, body: '{}', timeoutMs };
  const response = await openEtcd(request);
  if (response.statusCode === 200) return yield* chunksIn(response);
  const { status, body } = await read({ method: 'POST', url: etcdUrl(address, path) }, response);
  const tls = presentedToEtcd();
  if (tls === null || !isRefused(status, body))
    throw new Error(`${etcdUrl(address, path)} answered ${status} ${body.slice(0, 200).trim()}`);
  const method = methodAt(call.path);
  for await (const message of grpcMessages(grpcRequest(call, etcdUrl(address), tls)))
    yield chunkOf(decode(method.response, message));
}

/** The gateway streams one JSON object per line. */
async function* chunksIn(response: AsyncIterable<Buffer>): AsyncGenerator<SnapshotChunk> {
  let rest = '';
  for await (const chunk of response) {
    const lines = (rest + chunk.toString('latin1')).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) if (line.trim() !== '') yield chunkIn(line);
  }
  if (rest.trim() !== '') yield chunkIn(rest);
}

function chunkIn(line: string): SnapshotChunk {
  const { result, error } = JSON.parse(line) as { result?: Record<string, unknown>; error?: unknown };
  if (error !== undefined) throw new Error(`the snapshot was interrupted: ${JSON.stringify(error).slice(0, 300)}`);
  return chunkOf(result ?? {});
}

function chunkOf({ blob, remaining_bytes }: Record<string, unknown>): SnapshotChunk {
  return { bytes: Buffer.from(String(blob ?? ''), 'base64'), remaining: Number(remaining_bytes ?? 0) };
}

function isRefused(status: number, body: string): boolean {
  return status >= 400 && authRefusal.test(body);
}
