/** Finds an adoption that has not ended, and the restarts that follow it. Pure. */

import type { Problem } from '#model/reports/problems.ts';
import { ownProgram, toRun, toStart } from '#model/reports/wayOut.ts';
import { type StatusFacts, toWarning, type Warning } from '../facts.ts';

/** Returns whether the instances wait for AdoptCluster. */
export function awaitsAdoption({ adoption }: Pick<StatusFacts, 'adoption'>): boolean {
  return ['none', 'preparing', 'releasing', 'rolledBack'].includes(adoption ?? '');
}

export function ofAdoption({ adoption, cluster, lock }: StatusFacts): readonly Problem[] {
  if (adoption === undefined || adoption === 'adopted' || adoption === 'finished') return [];
  const heading = 'adoption-pending';
  if (lock?.holder !== undefined) return [{ text: `the adoption is in the phase ${adoption}`, heading }];
  if (adoption === 'serving') {
    const ways = [toRun('remove the old members, which cannot be undone', ownProgram, 'adopt', '--confirm', cluster)];
    return [{ text: 'the adoption waits for the confirmation', heading, ways }];
  }
  if (adoption === 'none' || adoption === 'rolledBack') {
    const ways = [toStart('see the plan of the adoption', 'AdoptCluster', { dryRun: true })];
    return [{ text: 'the instances wait for AdoptCluster', heading, ways }];
  }
  const ways = [toStart('continue the adoption', 'AdoptCluster', { action: 'resume' })];
  return [{ text: `the adoption was abandoned in the phase ${adoption}`, heading, ways }];
}

export function announceRestarts({ adoption, group }: StatusFacts): readonly Warning[] {
  const due = group.instances.filter(({ agent }) => agent?.admitsOldPeers).map(({ instanceId }) => instanceId);
  if (due.length === 0 || !(adoption === undefined || adoption === 'adopted' || adoption === 'finished')) return [];
  const text = `after the adoption, the members restart one at a time, so that they accept only each other as peers. Not restarted yet: ${due.join(', ')}`;
  return [toWarning('restarts-after-adoption', text)];
}
