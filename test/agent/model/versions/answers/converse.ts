/** Sends requests to a new member, and returns its answers in a form that does not depend on the run. */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { request as requestByHttp } from 'node:http';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { createInterface } from 'node:readline';
import { clientUrl } from '#model/dns/addresses.ts';
import { flagArguments } from '#model/process/flags.ts';
import { decode, encode } from '#storage/protobuf/wire.ts';
import { callGateway } from '../../../../../agent/clients/etcd/etcdCall.ts';
import { authenticate } from '../../../../../agent/clients/etcd/etcdUsers.ts';
import { framed, unframed } from '../../../../../agent/clients/etcd/grpc.ts';
import { eventually } from '../../../../cluster/support/cluster.ts';
import { newFolder } from '../../../../folders.ts';
import { ownAddress } from '../../../../loopback.ts';
import { startEtcd } from '../../../etcdServer.ts';
import { methodAt } from './methods.ts';
import { type Body, password, type Request } from './requests.ts';

export type Protocol = 'gRPC' | 'JSON';

export interface Exchange {
  readonly request: Request;
  /** The messages. An error is the last one, with `code` and `message`. With JSON, each also has the HTTP `status`. */
  readonly answers: readonly Body[];
}

/** The ids of a cluster and its member follow from the address, so all releases get the same one. */
const addresses: Readonly<Record<Protocol, string>> = { gRPC: ownAddress(1), JSON: ownAddress(2) };
/** Only a missing answer takes this long, and fails the test. */
const timeoutMs = 60_000;
const binaryFields = ['key', 'range_end', 'value'];

const toJson = (body: Body): string =>
  JSON.stringify(body, (name, value) => (binaryFields.includes(name) ? btoa(value) : value));

async function* sendByGrpc({ path, bodies }: Request, token: string | null): AsyncGenerator<Body> {
  const { name, request, response } = methodAt(path);
  const session = connect(clientUrl(addresses.gRPC, false));
  try {
    const headers = { ':method': 'POST', ':path': name, 'content-type': 'application/grpc', te: 'trailers' };
    const stream = session.request({ ...headers, ...(token && { token }) }, { signal: AbortSignal.timeout(timeoutMs) });
    const status: IncomingHttpHeaders = {};
    for (const event of ['response', 'trailers']) stream.once(event, (fields) => Object.assign(status, fields));
    stream.end(Buffer.concat(bodies.map((body) => framed(encode(request, JSON.parse(toJson(body)))))));
    for await (const message of unframed(stream)) yield decode(response, message);
    const code = Number(status['grpc-status']);
    if (code !== 0) yield { code, message: decodeURIComponent(String(status['grpc-message'])) };
  } finally {
    session.destroy();
  }
}

async function* sendAsJson({ path, bodies, http = {} }: Request, token: string | null): AsyncGenerator<Body> {
  const { method = 'POST', prefix = '/v3', text = bodies.map(toJson).join('\n') } = http;
  const headers = token === null ? {} : { authorization: token };
  const url = `${clientUrl(addresses.JSON, false)}${prefix}${path}`;
  const sent = requestByHttp(url, { method, headers, signal: AbortSignal.timeout(timeoutMs) });
  const [response] = await once(sent.end(method === 'GET' ? undefined : text), 'response');
  try {
    for await (const line of createInterface({ input: response })) {
      // The gateway wraps each message of a stream.
      const { result, ...rest } = line.startsWith('{') ? JSON.parse(line) : { result: undefined, text: line };
      yield { status: response.statusCode, ...rest, ...(result && { result }) };
    }
  } finally {
    if (!response.complete) response.on('error', () => {}).destroy();
  }
}

function toText(base64: string): string {
  return base64.length > 1_000 ? `SHA-256 ${hash('sha256', base64)}` : atob(base64);
}

/** Decodes keys and values, and removes what etcd does not promise: drawn numbers, and the order of two lists. */
function normalize(answer: Body, { varying = [] }: Request): Body {
  return JSON.parse(JSON.stringify(answer), (name, value) => {
    if (varying.includes(name)) return Math.sign(Number(value)) || 'present';
    if (name === 'keys') return value.map(toText).sort();
    if (name === 'leases') return value.toSorted((a: Body, b: Body) => Number(a.ID) - Number(b.ID));
    return binaryFields.includes(name) ? toText(value) : value;
  });
}

const watchIdOf = (answer: Body): number => Number(((answer.result ?? answer) as Body).watch_id ?? 0);

async function exchange(version: string, protocol: Protocol, request: Request): Promise<readonly Exchange[]> {
  const { as, bodies, meanwhile = [] } = request;
  const address = addresses[protocol];
  let token: string | null = null;
  if (as !== undefined) token = as === 'stale' ? 'unknown.1' : await authenticate({ address, version }, as, password);
  const [answers, others]: [Body[], Exchange[]] = [[], []];
  for await (const answer of (protocol === 'gRPC' ? sendByGrpc : sendAsJson)(request, token)) {
    answers.push(normalize(answer, request));
    if (answers.length === bodies.length)
      for (const other of meanwhile) others.push(...(await exchange(version, protocol, other)));
    if (answers.length === request.answers) break;
  }
  // etcd orders only the messages of one watch.
  return [{ request, answers: answers.sort((a, b) => watchIdOf(a) - watchIdOf(b)) }, ...others];
}

/** Go's HTTP/1 server stops reading a request once it answers, so the gateway can lose a stream's second message. */
const canSend = (protocol: Protocol, { http, bodies }: Request): boolean =>
  protocol === 'JSON' ? bodies.length === 1 : http === undefined;

export async function converse(
  version: string,
  protocol: Protocol,
  requests: readonly Request[],
): Promise<readonly Exchange[]> {
  const flags = flagArguments(version, ['watch-progress-notify-interval=1s']);
  const address = addresses[protocol];
  await using _etcd = await startEtcd(version, address, newFolder(), flags);
  // Until its first election, a member rejects requests.
  const read = { address, version, path: '/kv/range', body: { key: 'AA==' }, timeoutMs };
  await eventually('a read', async () => (await callGateway(read)).status === 200);
  const exchanges: Exchange[] = [];
  for (const request of requests.filter((one) => canSend(protocol, one)))
    exchanges.push(
      ...(await exchange(version, protocol, request).catch((cause) => {
        throw new Error(`etcd ${version} by ${protocol}: ${JSON.stringify(request).slice(0, 500)}`, { cause });
      })),
    );
  return exchanges;
}
