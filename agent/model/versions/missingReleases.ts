/** Words why releases cannot be installed, and what to do. Pure. */
import type { Finding } from '../reports/findings.ts';
import { toRun } from '../reports/wayOut.ts';
import { type Arch, officialSha256, officialUrl } from './releases.ts';

/** Why an official release cannot be installed. */
export type Obstacle =
  /** The etcd project has no such archive. */
  | 'notPublished'
  /** It has neither a pin nor an entry in SHA256SUMS. */
  | 'noChecksum'
  /** It was downloaded, but has another SHA-256 or could not be unpacked. */
  | 'rejected'
  /** A request has failed, so that nothing is known about the release. */
  | 'unreachable';

export interface MissingRelease {
  readonly version: string;
  readonly arch: Arch;
  readonly obstacle: Obstacle;
  /** Names the address that has failed, if a request was made. */
  readonly detail: string;
}

const findings: Readonly<Record<Obstacle, string>> = {
  notPublished: 'is not published by the etcd project',
  noChecksum: 'has no known SHA-256',
  rejected: 'was downloaded, but could not be installed',
  unreachable: 'could not be downloaded, because a request to GitHub has failed',
};

export function describeMissingRelease({ version, arch, obstacle, detail }: MissingRelease): string {
  return `etcd ${version} for ${arch} ${findings[obstacle]} (${detail})`;
}

/** The commands that upload the releases are its ways out. */
export function reportMissingReleases(missing: readonly MissingRelease[], bucket: string): Finding {
  const select = (...obstacles: Obstacle[]) => missing.filter(({ obstacle }) => obstacles.includes(obstacle));
  const folder = `s3://${bucket}/releases/`;
  const sentences = [missing.map(describeMissingRelease).join('; ')];
  if (select('notPublished').length > 0)
    sentences.push(`Check the version. A build of your own belongs in ${folder}, with its SHA-256`);
  // The commands would calculate the SHA-256 of the same download, and so turn the check off.
  if (select('rejected').length > 0)
    sentences.push(`If the SHA-256 differs again, upload only an archive that you have verified to ${folder}`);
  const uploads = select('noChecksum', 'unreachable');
  const goal = `upload each archive${select('noChecksum').length === 0 ? ' instead of waiting for GitHub' : ''}`;
  const risk = uploads.every(isPinned) ? '' : 'That trusts a download without a pinned SHA-256. ';
  const remark = `${risk}Then start the operation again. A local cluster takes the binary from ETCD_BINARIES instead`;
  const ways = formatUploadCommands(uploads, folder).map((script) => ({ ...toRun(goal, 'sh', '-c', script), remark }));
  return { text: sentences.join('. '), ways };
}

const isPinned = ({ version, arch }: MissingRelease): boolean => officialSha256(version, arch) !== null;

/** Returns a loop for each architecture, since a command for each release could exceed the length of a cause. */
function formatUploadCommands(releases: readonly MissingRelease[], folder: string): readonly string[] {
  return [...new Set(releases.map(({ arch }) => arch))].map((arch) => {
    const ofArch = releases.filter((release) => release.arch === arch);
    const pins = ofArch.filter(isPinned).map(({ version }) => `${version}) echo ${officialSha256(version, arch)};;`);
    // Unlike sha256sum, this also exists on macOS.
    const calculate = 'openssl dgst -sha256 -r $f';
    // The agents check an archive against the uploaded SHA-256, so a pin must not be replaced by that of the download.
    const printSum = pins.length === 0 ? calculate : `case $v in ${pins.join(' ')} *) ${calculate};; esac`;
    const steps = [
      `f=etcd-v$v-linux-${arch}.tar.gz`,
      `curl -fLO ${officialUrl('$v', arch)}`,
      `${printSum} > $f.sha256`,
      `aws s3 cp $f ${folder}`,
      `aws s3 cp $f.sha256 ${folder}`,
    ];
    return `for v in ${ofArch.map(({ version }) => version).join(' ')}; do ${steps.join(' && ')}; done`;
  });
}
