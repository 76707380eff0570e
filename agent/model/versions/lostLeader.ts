import { compareVersions } from './versions.ts';

/**
 * Returns whether a release stops naming a leader that it has lost. Before 3.4, agents read the leader from
 * `/v2/stats/self`, which keeps the last one. Only a linearizable read then proves that there is a leader. Pure.
 */
export function forgetsLeader(version: string | null | undefined): boolean {
  return version == null || compareVersions(version, '3.4.0') >= 0;
}
