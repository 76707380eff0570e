/** Installs releases in a child process, so that the memory for a 20 MB archive is freed. */
import { Fault } from '#model/reports/faults.ts';
import { isSupported, minorRange } from '#model/versions/versions.ts';
import { accessOfChild, runChild } from './childProcess.ts';
import { describeError } from './errors.ts';
import type { AgentEnvironment } from './layout.ts';
import { openLog } from './log.ts';
import { createReleases, type Installed, type Releases } from './releases.ts';

/** @param there looks in the folder where the child installs */
export function releasesByChild(there: Installed): Releases {
  const { installed } = there;
  return {
    ...there,
    async install(version) {
      const known = installed(version);
      if (known !== null) return known;
      await runChild(['install', version]).catch((error: Error) => {
        throw new Fault('ReleaseUnavailable', describeError(error));
      });
      const binary = installed(version);
      if (binary === null) throw new Fault('ReleaseUnavailable', `etcd ${version} is missing after its installation`);
      return binary;
    },
  };
}

/**
 * Installs a release as the agent does.
 * @returns path of the binary
 * @throws Fault `InvalidInput`, `ReleaseUnavailable`
 */
export async function installRelease(environment: AgentEnvironment, version: string): Promise<string> {
  if (!isSupported(version))
    throw new Fault('InvalidInput', `${version} is not an etcd version; allowed: X.Y.Z of a minor from ${minorRange}`);
  const { layout, bucket, download } = await accessOfChild(environment);
  const log = openLog(layout.agentLog, () => {});
  return createReleases(layout.releases, bucket, download, log).install(version);
}
