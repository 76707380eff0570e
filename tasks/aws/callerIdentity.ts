/** Verifies the identity of an instance with a request to STS that the instance has signed. */

import { buildServiceUrl } from '#model/dns/endpoints.ts';
import { type IdentityProof, identityRequest, proofHeaders } from '#model/security/callerIdentity.ts';
import type { CertificateRefusal } from '#model/security/certificates.ts';
import { describeError } from '../../agent/host/errors.ts';

const timeoutMs = 5_000;

/**
 * Returns the ARN of the caller, as reported by STS.
 * @param keysHash SHA-256 of the keys to be certified. STS rejects a signature for any other hash
 */
export async function callerOf(proof: IdentityProof, keysHash: string): Promise<string | CertificateRefusal> {
  const { AWS_REGION: region = '', AWS_ENDPOINT_URL: endpoint = buildServiceUrl('sts', region) } = process.env;
  const { method, path, headers, body } = identityRequest(keysHash);
  try {
    const answer = await fetch(`${endpoint}${path}`, {
      method,
      headers: { ...headers, ...proofHeaders(proof, region) },
      body,
      redirect: 'error',
      signal: AbortSignal.timeout(timeoutMs),
    });
    const xml = await answer.text();
    const arn = /<Arn>([^<]+)<\/Arn>/.exec(xml)?.[1];
    if (answer.status === 200 && arn !== undefined) return arn;
    // Log only the code: the message of STS may contain the whole request with its session token.
    const code = /<Code>(\w+)<\/Code>/.exec(xml)?.[1] ?? `HTTP ${answer.status}`;
    if (answer.status >= 500) return { refused: 'failed', why: `STS could not verify the proof of identity: ${code}` };
    return { refused: 'wrongCaller', why: `STS rejected the proof of identity: ${code}` };
  } catch (error) {
    return { refused: 'failed', why: `STS could not verify the proof of identity: ${describeError(error)}` };
  }
}
