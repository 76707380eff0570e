/** Keeps the release of this member installed. etcd runs on without its file, but could not be started again. */
import type { Releases } from '../../host/releases.ts';
import type { AgentParts } from '../agentParts.ts';

export interface OwnReleaseOptions extends Pick<AgentParts, 'log' | 'reports'> {
  readonly identity: Pick<AgentParts['identity'], 'instanceId'>;
  readonly supervisor: Pick<AgentParts['supervisor'], 'version'>;
  readonly releases: Pick<Releases, 'installed' | 'install'>;
}

export async function keepReleaseInstalled(options: OwnReleaseOptions): Promise<void> {
  const { identity, supervisor, releases, reports, log } = options;
  const { version } = supervisor;
  try {
    if (version !== null && releases.installed(version) === null) {
      await releases.install(version);
      log('missing release installed again', { version }, 'warn');
    }
    reports.set('own release', []);
  } catch (error) {
    const text = `the files of etcd ${version} are missing on ${identity.instanceId}, so its member cannot restart: ${(error as Error).message}`;
    reports.set('own release', [{ text, heading: 'release-unavailable' }]);
  }
}
