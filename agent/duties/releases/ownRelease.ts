/** Keeps the release of this member installed. etcd runs on without its file, but could not be started again. */

import { getWays } from '#model/reports/faults.ts';
import { describeError } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';

export async function keepReleaseInstalled({
  identity,
  supervisor,
  releases,
  reports,
  log,
}: AgentContext): Promise<void> {
  const { version } = supervisor;
  try {
    if (version !== null && releases.installed(version) === null) {
      await releases.install(version);
      log('missing release installed again', { version }, 'warn');
    }
    reports.set('own release', []);
  } catch (error) {
    const text = `the files of etcd ${version} are missing on ${identity.instanceId}, so its member cannot restart: ${describeError(error)}`;
    reports.set('own release', [
      {
        text,
        heading: 'release-unavailable',
        member: identity.instanceId,
        cause: describeError(error),
        ways: getWays(error),
      },
    ]);
  }
}
