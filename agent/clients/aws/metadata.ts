/**
 * Reads the identity of this instance and the credentials of its role from instance metadata (IMDSv2), and the cluster
 * from a file.
 */
import { readFileSync } from 'node:fs';
import { type Clock, systemClock } from '../../host/clock.ts';
import { describeError } from '../../host/errors.ts';
import type { ClusterPlace } from '../../protocol.ts';
import { exchange, type HttpAnswer, type HttpRequest } from '../http.ts';
import type { AwsCredentials, Identity } from './identity.ts';
import { checkCredentials, checkIdentity, checkRole, checkToken } from './metadataForms.ts';

export interface Metadata {
  /** @throws Error if metadata does not answer, the cluster's file is missing, or a value is invalid */
  identity(): Promise<Identity>;
  credentials(): Promise<AwsCredentials>;
  /** Target state of Auto Scaling: `InService`, `Terminated`, ...; null if there is none. */
  targetLifecycleState(): Promise<string | null>;
}

const tokenSeconds = 21_600;
const timeoutMs = 2_000;
/** Retries, so that an operation does not fail because of one lost request on a busy machine. */
const attempts = 3;
/**
 * New credentials are available at least five minutes before the old ones expire (EC2: "Retrieve security credentials
 * from instance metadata"). With this interval they never expire in use, and no clock has to be compared with their
 * expiration.
 */
const credentialsKeptMs = 4 * 60_000;

/** @param clusterFile path of the file with the ClusterPlace */
export function createMetadata(
  endpoint: string,
  clusterFile: string,
  { monotonicMs }: Pick<Clock, 'monotonicMs'> = systemClock,
): Metadata {
  let token: { value: string; untilMs: number } | null = null;
  let credentials: { value: AwsCredentials; untilMs: number } | null = null;

  async function currentToken(): Promise<string> {
    if (token !== null && token.untilMs > monotonicMs()) return token.value;
    const headers = { 'x-aws-ec2-metadata-token-ttl-seconds': String(tokenSeconds) };
    const { status, body } = await exchangeWithRetries({
      method: 'PUT',
      url: `${endpoint}/latest/api/token`,
      headers,
      timeoutMs,
    });
    if (status !== 200)
      throw new Error(`instance metadata rejected the token request: ${status} ${body.slice(0, 100)}`);
    token = { value: checkToken(body), untilMs: monotonicMs() + (tokenSeconds - 60) * 1000 };
    return token.value;
  }

  async function get(path: string): Promise<string> {
    const headers = { 'x-aws-ec2-metadata-token': await currentToken() };
    const { status, body } = await exchangeWithRetries({
      method: 'GET',
      url: `${endpoint}/latest/meta-data/${path}`,
      headers,
      timeoutMs,
    });
    if (status === 401) token = null;
    if (status !== 200) throw Object.assign(new Error(`instance metadata has no ${path}: ${status}`), { status });
    return body;
  }

  return {
    async identity() {
      const [instanceId, address, zone, region] = await Promise.all([
        get('instance-id'),
        get('local-ipv4'),
        get('placement/availability-zone'),
        get('placement/region'),
      ]);
      const place = JSON.parse(readFileSync(clusterFile, 'utf8')) as ClusterPlace;
      return checkIdentity({ ...place, instanceId, address, zone, region });
    },
    async targetLifecycleState() {
      try {
        return await get('autoscaling/target-lifecycle-state');
      } catch (error) {
        if ((error as { status?: number }).status === 404) return null;
        throw error;
      }
    },
    async credentials() {
      if (credentials !== null && credentials.untilMs > monotonicMs()) return credentials.value;
      const role = checkRole(await get('iam/security-credentials/'));
      const value = checkCredentials(await get(`iam/security-credentials/${role}`));
      credentials = { value, untilMs: monotonicMs() + credentialsKeptMs };
      return value;
    },
  };
}

/** Retries requests without a response. Throws like `exchange`. */
async function exchangeWithRetries(request: HttpRequest): Promise<HttpAnswer> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await exchange(request);
    } catch (error) {
      if (attempt === attempts) throw error;
    }
  }
}

/** Reads the identity until instance metadata answers. */
export async function awaitIdentity(metadata: Metadata, onFailure: (reason: string) => void): Promise<Identity> {
  for (let pauseMs = 100; ; pauseMs = Math.min(pauseMs * 2, 5_000)) {
    try {
      return await metadata.identity();
    } catch (error) {
      onFailure(describeError(error));
      await systemClock.sleep(pauseMs);
    }
  }
}
