/** The ways to one release of etcd, and back to the v2 API, after an upgrade was abandoned. Pure. */

import type { WayOut } from '#model/reports/wayOut.ts';
import { compareVersions } from '#model/versions/versions.ts';
import type { StatusFacts } from '../facts.ts';
import { listWaysToV2Api } from './v2Api.ts';

/** An upgrade needs the lock, every region and healthy members. Not every hop can go back, so it leads to the newest. */
export function listWaysAfterAbandonment(facts: StatusFacts): readonly WayOut[] {
  const { lock, silent, group } = facts;
  const agents = group.instances.filter(({ isTerminated }) => !isTerminated).map(({ agent }) => agent);
  const canStart = lock?.holder === undefined && silent.length === 0 && agents.every((agent) => agent?.answersReads);
  const releases = new Set(agents.flatMap((agent) => agent?.etcd.version ?? []));
  if (!canStart) return [];
  if (releases.size < 2) return listWaysToV2Api(facts);
  const to = [...releases].sort(compareVersions).at(-1);
  return [
    { kind: 'resume', machine: 'RollingUpgrade', input: { to }, goal: `bring all members to etcd ${to}` },
    ...listWaysToV2Api(facts),
  ];
}
