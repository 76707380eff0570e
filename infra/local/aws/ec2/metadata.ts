/**
 * Instance metadata (IMDSv2 only): clients request a token with PUT and send it with each GET. Not supported: versions
 * of the path other than `latest`, and categories that neither the agent nor user data reads, such as tags.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from 'node:http';
import { isOfBrowser, requireLoopback } from '../../loopback.ts';
import type { Credentials } from '../wire/callers.ts';
import type { Instance } from './instance.ts';

export const metadataPort = 1338;
const longestTtlSeconds = 21_600;
const credentialLifetimeMs = 6 * 3_600_000;

export interface MetadataSource {
  readonly region: string;
  instance(): Instance;
  credentials(): Credentials;
}

/**
 * Listens on the instance's address.
 * @throws Fault `InvalidInput` if it is not a loopback address
 */
export async function startMetadata(source: MetadataSource): Promise<Server> {
  const { address } = source.instance();
  requireLoopback(address, 'instance metadata');
  const server = createServer(metadataOf(source, `${address}:${metadataPort}`));
  await once(server.listen(metadataPort, address), 'listening');
  return server;
}

/**
 * Answers the requests of one instance.
 * @param host the `Host` header of its requests
 */
export function metadataOf(source: MetadataSource, host: string): RequestListener {
  const tokens = new Map<string, number>();
  return (request, response) => {
    // On EC2, browsers cannot reach instance metadata.
    if (isOfBrowser(request, host)) return text(response, 403, 'Forbidden');
    if (request.method === 'PUT' && request.url === '/latest/api/token') return giveToken(tokens, request, response);
    if (request.method !== 'GET') return text(response, 405, 'Method Not Allowed');
    const expires = tokens.get(String(request.headers['x-aws-ec2-metadata-token'] ?? '')) ?? 0;
    if (expires < Date.now()) return text(response, 401, 'Unauthorized: IMDSv2 needs a token');
    const answer = lookUp(source, pathOf(request));
    if (answer === null) text(response, 404, 'Not Found');
    else text(response, 200, answer);
  };
}

/** Returns the decoded path without a final slash, or an empty string if it cannot be decoded. */
function pathOf({ url = '' }: IncomingMessage): string {
  try {
    return decodeURIComponent(url.replace(/\/+$/, ''));
  } catch {
    return '';
  }
}

/** Issues no token to requests that came through a proxy (EC2: "How Instance Metadata Service Version 2 works"). */
function giveToken(tokens: Map<string, number>, request: IncomingMessage, response: ServerResponse): void {
  if (request.headers['x-forwarded-for'] !== undefined) return text(response, 403, 'Forbidden');
  const seconds = Number(request.headers['x-aws-ec2-metadata-token-ttl-seconds']);
  if (!(seconds >= 1 && seconds <= longestTtlSeconds)) return text(response, 400, 'Bad Request');
  for (const [token, expires] of tokens) if (expires < Date.now()) tokens.delete(token);
  const token = randomBytes(32).toString('base64url');
  tokens.set(token, Date.now() + seconds * 1000);
  response.setHeader('x-aws-ec2-metadata-token-ttl-seconds', String(seconds));
  text(response, 200, token);
}

function lookUp(source: MetadataSource, path: string): string | null {
  const instance = source.instance();
  const base = '/latest/meta-data';
  const answers: Readonly<Record<string, () => string | null>> = {
    [`${base}/instance-id`]: () => instance.instanceId,
    [`${base}/local-ipv4`]: () => instance.address,
    [`${base}/placement/availability-zone`]: () => instance.zone,
    [`${base}/placement/region`]: () => source.region,
    [`${base}/autoscaling/target-lifecycle-state`]: () => instance.targetLifecycleState ?? null,
    [`${base}/iam/security-credentials`]: () => instance.roleName,
    [`${base}/iam/security-credentials/${instance.roleName}`]: () => credentialDocument(source.credentials()),
  };
  return answers[path]?.() ?? null;
}

function credentialDocument(credentials: Credentials): string {
  return JSON.stringify({
    Code: 'Success',
    LastUpdated: new Date().toISOString(),
    Type: 'AWS-HMAC',
    AccessKeyId: credentials.accessKeyId,
    SecretAccessKey: credentials.secretAccessKey,
    Token: credentials.sessionToken,
    Expiration: new Date(Date.now() + credentialLifetimeMs).toISOString(),
  });
}

function text(response: ServerResponse, status: number, body: string): void {
  response.writeHead(status, { 'content-type': 'text/plain' }).end(body);
}
