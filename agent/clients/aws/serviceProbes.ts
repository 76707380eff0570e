/** Requests that show whether this agent can use S3 and Route 53. They change nothing. */

import { hash } from 'node:crypto';
import { classifyFailedCall } from '#model/reports/failedCalls.ts';
import type { Aws } from './aws.ts';
import { AwsCallError } from './awsErrors.ts';

/** `throttled` proves nothing: all agents share the limit. */
export type ProbeResult = 'reached' | 'failed' | 'throttled';

const options = { timeoutMs: 2_000, once: true };

/**
 * Sends an upload to the archive with a wrong checksum. S3 checks the permission, reads the body, and rejects it with
 * `BadDigest` (Amazon S3 user guide: "Checking object integrity"). A download would not show that uploads work.
 */
export function probeS3(aws: Pick<Aws, 'call'>, bucket: string): Promise<ProbeResult> {
  const checksum = { ChecksumAlgorithm: 'SHA256', ChecksumSHA256: hash('sha256', 'other', 'base64') } as const;
  const upload = { Bucket: bucket, Key: 'log/probe', Body: Buffer.from('probe'), ...checksum };
  return judgeProbe(aws.call('s3', 'PutObject', upload, options));
}

export function probeRoute53(aws: Pick<Aws, 'call'>, zoneId: string): Promise<ProbeResult> {
  return judgeProbe(aws.call('route53', 'ListResourceRecordSets', { HostedZoneId: zoneId, MaxItems: 1 }, options));
}

async function judgeProbe(request: Promise<unknown>): Promise<ProbeResult> {
  try {
    await request;
    return 'reached';
  } catch (error) {
    if (classifyFailedCall(error) === 'throttled') return 'throttled';
    return error instanceof AwsCallError && error.code === 'BadDigest' ? 'reached' : 'failed';
  }
}
