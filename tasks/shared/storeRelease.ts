import { createHash } from 'node:crypto';
import { Fault } from '#model/reports/faults.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { findSha256, officialSha256, officialSumsUrl, officialUrl } from '#model/versions/releases.ts';
import { describeError } from '../../agent/host/errors.ts';
import { bucketKeys } from '../../agent/protocol.ts';
import { listReleases, putObject } from '../aws/objects.ts';
import { download } from '../aws/officialReleases.ts';
import type { Handler } from '../operations.ts';

type Arch = 'amd64' | 'arm64';

/** For all downloads. Leaves time for the uploads before the Lambda function times out. */
const downloadsMs = 60_000;

/**
 * Copies an official etcd release into the cluster's bucket, unless the bucket has it. Members that are replaced later
 * install it from there, even if GitHub cannot be reached. Agents have no write access: a compromised member could
 * otherwise replace the binary of others.
 * @throws Fault `ReleaseNotReachable` if another attempt may succeed, otherwise `ReleaseUnavailable`
 */
export const handler: Handler<'storeRelease'> = async ({ version }) => {
  if ((await listReleases()).some((stored) => stored.version === version)) return { stored: [] };
  // Both architectures, because a deployment may change that of the instances.
  const architectures: readonly Arch[] = getMinorFacts(version).arm64 ? ['amd64', 'arm64'] : ['amd64'];
  const deadline = AbortSignal.timeout(downloadsMs);
  const releases = await Promise.all(architectures.map((arch) => downloadAndVerify(version, arch, deadline)));
  for (const { key, archive } of releases) await putObject(key, archive);
  // Checksums last: an archive without its checksum does not count as stored.
  for (const { key, sha256 } of releases) await putObject(`${key}.sha256`, sha256);
  return { stored: releases.map(({ key }) => key) };
};

async function downloadAndVerify(version: string, arch: Arch, deadline: AbortSignal) {
  const key = bucketKeys.etcdRelease(version, arch);
  const unavailable = (error: Error) =>
    new Fault(
      error instanceof Fault ? error.name : 'ReleaseUnavailable',
      `etcd ${version} for ${arch} could not be copied to the cluster's bucket: ${describeError(error)}. Upload the archive to the bucket as ${key}, and its SHA-256 as ${key}.sha256. Then start the execution again`,
    );
  try {
    const sha256 =
      officialSha256(version, arch) ??
      findSha256(String(await download(officialSumsUrl(version), deadline)), version, arch);
    if (sha256 === null) throw new Error('the etcd project publishes no SHA-256 for it');
    const archive = await download(officialUrl(version, arch), deadline);
    const actual = createHash('sha256').update(archive).digest('hex');
    if (actual !== sha256) throw new Error(`the SHA-256 of the download is ${actual}, not ${sha256}`);
    return { key, archive, sha256 };
  } catch (error) {
    throw unavailable(error as Error);
  }
}
