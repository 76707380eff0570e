/** The way to one release of etcd, after an upgrade was abandoned. Pure. */

import { compareVersions } from '#model/versions/versions.ts';
import type { WayOut } from '../../../../tasks/advice/decide/wayOut.ts';
import type { StatusFacts } from '../facts.ts';

/** An upgrade needs the lock, every region and healthy members. Not every hop can go back, so it leads to the newest. */
export function findWayToOneRelease({ lock, silent, group }: StatusFacts): readonly WayOut[] {
  const agents = group.instances.filter(({ isTerminated }) => !isTerminated).map(({ agent }) => agent);
  const canStart = lock?.holder === undefined && silent.length === 0 && agents.every((agent) => agent?.answersReads);
  const releases = new Set(agents.flatMap((agent) => agent?.etcd.version ?? []));
  if (!canStart || releases.size < 2) return [];
  const to = [...releases].sort(compareVersions).at(-1);
  return [{ kind: 'resume', machine: 'RollingUpgrade', input: { to }, goal: `bring all members to etcd ${to}` }];
}
