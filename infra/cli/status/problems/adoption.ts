/** Finds an adoption that has not ended, and the restarts that follow it. Pure. */
import type { Problem } from '#model/reports/problems.ts';
import type { StatusFacts, Warning } from '../facts.ts';

/** Returns whether the instances wait for AdoptCluster. */
export function awaitsAdoption({ adoption }: Pick<StatusFacts, 'adoption'>): boolean {
  return ['none', 'preparing', 'releasing', 'rolledBack'].includes(adoption ?? '');
}

export function ofAdoption({ adoption, cluster, lock }: StatusFacts): readonly Problem[] {
  if (adoption === undefined || adoption === 'adopted' || adoption === 'finished') return [];
  const idle =
    adoption === 'serving'
      ? `the adoption waits for the confirmation: run 'adopt --confirm ${cluster}'`
      : adoption === 'none' || adoption === 'rolledBack'
        ? `the instances wait for AdoptCluster: run 'adopt --dry-run'`
        : `the adoption was abandoned in the phase ${adoption}: run 'adopt --resume'`;
  const text = lock?.holder === undefined ? idle : `the adoption is in the phase ${adoption}`;
  return [{ text, heading: 'adoption-pending' }];
}

export function announceRestarts({ adoption, group }: StatusFacts): readonly Warning[] {
  const due = group.instances.filter(({ agent }) => agent?.admitsOldPeers).map(({ instanceId }) => instanceId);
  if (due.length === 0 || !(adoption === undefined || adoption === 'adopted' || adoption === 'finished')) return [];
  const text = `after the adoption, the members restart one at a time, so that they accept only each other as peers. Not restarted yet: ${due.join(', ')}`;
  return [{ text, page: 'docs/adopting.md#afterwards' }];
}
