/**
 * Reads and writes keys as a client of the cluster: through v2 up to 2.3, otherwise through v3. Uses plain HTTP, or the
 * certificate that was set with `presentToEtcd`.
 */
import { gatewayPrefix } from '#model/versions/minors.ts';
import { etcdUrl, exchangeWithEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import { type Page, type PageRequest, pagesOf } from '../../../agent/clients/etcd/etcdKeys.ts';

const longestMs = 10_000;
/** Error code of etcd's v2 API. */
const v2KeyNotFound = 100;

/** Writes a key through one member. Resolves once the write is acknowledged. */
export async function write(
  address: string,
  version: string,
  key: string,
  value: string,
  timeoutMs = longestMs,
): Promise<void> {
  const prefix = gatewayPrefix(version);
  if (prefix === null) {
    await call(
      address,
      `/v2/keys/${key}`,
      'PUT',
      `value=${encodeURIComponent(value)}`,
      'application/x-www-form-urlencoded',
      timeoutMs,
    );
    return;
  }
  const body = JSON.stringify({ key: base64(key), value: base64(value) });
  await call(address, `${prefix}/kv/put`, 'POST', body, 'application/json', timeoutMs);
}

/** Returns the value of a key after a linearizable read, or null if it is missing. */
export async function read(
  address: string,
  version: string,
  key: string,
  timeoutMs = longestMs,
): Promise<string | null> {
  const prefix = gatewayPrefix(version);
  if (prefix === null) {
    const path = `/v2/keys/${key}?quorum=true`;
    const answer = (await call(address, path, 'GET', undefined, undefined, timeoutMs)) as { node?: { value: string } };
    return answer.node?.value ?? null;
  }
  const body = JSON.stringify({ key: base64(key) });
  const answer = (await call(address, `${prefix}/kv/range`, 'POST', body, 'application/json', timeoutMs)) as {
    kvs?: { value: string }[];
  };
  const value = answer.kvs?.[0]?.value;
  return value === undefined ? null : text(value);
}

interface V2Node {
  readonly key: string;
  readonly value?: string;
  readonly nodes?: readonly V2Node[];
}

/** Returns all keys of a folder with their values, as one member has them after a linearizable read. */
export async function readFolder(
  address: string,
  version: string,
  folder: string,
  timeoutMs = longestMs,
): Promise<ReadonlyMap<string, string>> {
  const prefix = gatewayPrefix(version);
  if (prefix === null) {
    const path = `/v2/keys/${folder}?quorum=true&recursive=true`;
    const { node } = (await call(address, path, 'GET', undefined, undefined, timeoutMs)) as { node?: V2Node };
    return new Map((node?.nodes ?? []).map(({ key, value = '' }) => [key.slice(1), value]));
  }
  const readPage = (request: PageRequest) =>
    call(
      address,
      `${prefix}/kv/range`,
      'POST',
      JSON.stringify(request),
      'application/json',
      timeoutMs,
    ) as Promise<Page>;
  const found = new Map<string, string>();
  for await (const page of pagesOf(readPage, Buffer.from(`${folder}/`), { keysAtOnce: keysOfPage }))
    for (const { key, value = '' } of page) found.set(text(key), text(value));
  return found;
}

const keysOfPage = 5_000;

async function call(
  address: string,
  path: string,
  method: string,
  body?: string,
  type = 'application/json',
  timeoutMs = longestMs,
): Promise<unknown> {
  const sent = body === undefined ? {} : { body, headers: { 'content-type': type } };
  // The v2 API has no pages, so it returns all keys of a long rehearsal in one response.
  const limits = { timeoutMs, longestAnswer: Number.POSITIVE_INFINITY };
  const { status, body: responseText } = await exchangeWithEtcd({ address, path, method, ...limits, ...sent });
  const isOk = status >= 200 && status < 300;
  const isThere = status !== 404 || (JSON.parse(responseText) as { errorCode?: number }).errorCode !== v2KeyNotFound;
  if (!isOk && isThere) throw new Error(`${method} ${etcdUrl(address, path)}: ${status} ${responseText}`);
  return JSON.parse(responseText);
}

function base64(plain: string): string {
  return Buffer.from(plain, 'utf8').toString('base64');
}

function text(encoded: string): string {
  return Buffer.from(encoded, 'base64').toString('utf8');
}
