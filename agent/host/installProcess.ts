/** Installs releases in a child process, so that the memory for a 20 MB archive is freed. */
import { Fault } from '#model/reports/faults.ts';
import { isSupported, minorRange } from '#model/versions/versions.ts';
import { accessOfChild, ChildFailed, runChild } from './childProcess.ts';
import { describeError } from './errors.ts';
import type { AgentEnvironment } from './layout.ts';
import { openLog } from './log.ts';
import { createReleases, type Installed, type Releases } from './releases.ts';

/** The child tells the agent by its exit code why it has failed. 70 and 75 are EX_SOFTWARE and EX_TEMPFAIL of sysexits.h. */
const exitCodes = { unavailable: 1, other: 70, passing: 75 } as const;

/** Returns the exit code for an error of `installRelease`. */
export function chooseExitCode(error: unknown): number {
  if (!(error instanceof Fault)) return exitCodes.other;
  return error.name === 'AwsUnavailable' ? exitCodes.passing : exitCodes.unavailable;
}

function rethrowAsFault(error: unknown): never {
  if (!(error instanceof ChildFailed)) throw error;
  const { exitCode, stdout } = error;
  if (exitCode === exitCodes.unavailable)
    throw new Fault('ReleaseUnavailable', error.message, JSON.parse(stdout || '{}'));
  throw exitCode === exitCodes.passing ? new Fault('AwsUnavailable', describeError(error)) : error;
}

/** @param there looks in the folder where the child installs */
export function releasesByChild(there: Installed): Releases {
  const { installed } = there;
  return {
    ...there,
    async install(version) {
      const known = installed(version);
      if (known !== null) return known;
      await runChild(['install', version]).catch(rethrowAsFault);
      const binary = installed(version);
      if (binary === null) throw new Fault('ReleaseUnavailable', `etcd ${version} is missing after its installation`);
      return binary;
    },
  };
}

/**
 * Installs a release as the agent does.
 * @returns path of the binary
 * @throws Fault `InvalidInput`; Fault `AwsUnavailable` without the instance metadata; as `Releases.install`
 */
export async function installRelease(environment: AgentEnvironment, version: string): Promise<string> {
  if (!isSupported(version))
    throw new Fault('InvalidInput', `${version} is not an etcd version; allowed: X.Y.Z of a minor from ${minorRange}`);
  const { layout, bucket, download } = await accessOfChild(environment).catch((error: Error) => {
    throw new Fault('AwsUnavailable', `the identity of this instance could not be read: ${describeError(error)}`);
  });
  const log = openLog(layout.agentLog, () => {});
  return createReleases(layout.releases, bucket, download, log).install(version);
}
