import { Fault } from '#model/reports/faults.ts';
import { describeMissingRelease, type MissingRelease, reportMissingReleases } from '#model/versions/missingReleases.ts';
import { listArchitectures } from '#model/versions/releases.ts';
import { bucketKeys } from '../../agent/protocol.ts';
import { environment, readMemberArch } from '../aws/environment.ts';
import { listReleases, putObject } from '../aws/objects.ts';
import { checkOfficialRelease, downloadOfficialRelease, functionArch } from '../aws/officialReleases.ts';
import type { Handler } from '../operations.ts';

/** For all downloads. Leaves time for the uploads before the Lambda function times out. */
const downloadsMs = 60_000;

/**
 * Copies an official etcd release into the cluster's bucket, unless the bucket has it. Members that are replaced later
 * install it from there, even if GitHub cannot be reached. Agents have no write access: a compromised member could
 * otherwise replace the binary of others.
 * @throws Fault `ReleaseNotReachable` if another attempt may succeed, otherwise `ReleaseUnavailable`
 */
export const handler: Handler<'storeRelease'> = async ({ version }) => {
  const needed = readMemberArch();
  const inBucket = (await listReleases()).filter((release) => release.version === version).map(({ arch }) => arch);
  // The functions that restore the archive run etcd too.
  if (inBucket.includes(needed) && inBucket.includes(functionArch)) return { stored: [] };
  // All architectures, because a cluster can be deployed again with another one.
  const lacking = [...new Set([needed, ...listArchitectures(version)])].filter((arch) => !inBucket.includes(arch));
  const deadline = AbortSignal.timeout(downloadsMs);
  const stored: string[] = [];
  for (const arch of lacking) {
    const release = await downloadOfficialRelease(version, arch, deadline);
    if ('archive' in release) {
      const key = bucketKeys.etcdRelease(version, arch);
      await putObject(key, release.archive);
      // The checksum is last: an archive without it does not count as stored.
      await putObject(`${key}.sha256`, release.sha256);
      stored.push(key);
    } else if (arch === needed) throw toFault([release]);
    else console.warn(describeMissingRelease(release));
  }
  return { stored };
};

/**
 * Checks that each release is in the bucket or can be stored there. It changes nothing.
 * @throws Fault as the task, with all missing releases
 */
export async function requireObtainable(versions: readonly string[]): Promise<void> {
  const arch = readMemberArch();
  const stored = (await listReleases()).filter((release) => release.arch === arch).map(({ version }) => version);
  const lacking = versions.filter((version) => !stored.includes(version));
  const results = await Promise.all(lacking.map((version) => checkOfficialRelease(version, arch)));
  const missing = results.filter((result) => result !== null);
  if (missing.length > 0) throw toFault(missing);
}

function toFault(missing: readonly MissingRelease[]): Fault {
  const mayPass = missing.every(({ obstacle }) => obstacle === 'unreachable');
  return new Fault(
    mayPass ? 'ReleaseNotReachable' : 'ReleaseUnavailable',
    reportMissingReleases(missing, environment('BUCKET')),
  );
}
