/** Downloads a program of an official release, by the rule of the agents. */
import { existsSync, mkdtempDisposableSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import type { MissingRelease } from '#model/versions/missingReleases.ts';
import type { OpenFile } from '../../../agent/clients/gitHub.ts';
import { ownArch, useOfficialArchive } from '../../../agent/clients/officialReleases.ts';
import { unpackRelease } from '../../../agent/host/releases.ts';
import type { Program } from './cache.ts';
import type { Progress } from './progress.ts';

/** A machine whose firewall drops the request waits this long before each build. */
const stalledMs = 15_000;

/** Returns why the release cannot be installed; null if `target` is the program now. */
export function fetchOfficial(
  program: Program,
  version: string,
  target: string,
  show: (progress: Progress) => void,
): Promise<MissingRelease | null> {
  return useOfficialArchive(version, ownArch, { stalledMs }, async (archive) => {
    if (process.platform !== 'linux') throw new Error('official releases are only used on Linux');
    using work = mkdtempDisposableSync(join(dirname(target), '.download-'));
    await unpackRelease(Readable.from(showProgress(archive, `${program} ${version}`, show)), work.path, archive.sha256);
    if (!existsSync(join(work.path, program))) throw new Error(`the archive contains no ${program}`);
    renameSync(join(work.path, program), target);
  });
}

async function* showProgress(
  { content, bytes }: OpenFile,
  task: string,
  show: (progress: Progress) => void,
): AsyncGenerator<Buffer> {
  const total = bytes === null ? '' : ` of ${(bytes / 1e6).toFixed(1)}`;
  let receivedBytes = 0;
  for await (const chunk of content) {
    receivedBytes += chunk.length;
    const detail = `downloading ${(receivedBytes / 1e6).toFixed(1)}${total} MB`;
    show({ task, detail, fraction: bytes === null ? null : receivedBytes / bytes });
    yield chunk;
  }
}
