/** Keeps an agent that has stood still from writing the names of an old view: another agent has moved them since. */
import type { ClusterState } from '../runtime/view/clusterView.ts';

/** Longer than a view and a read of the zone take if a member and a region are silent. */
const oldestViewMs = 20_000;

/**
 * Must be called right before a change.
 * @throws Error if the view is too old. The next round, or the next attempt, reads another one
 */
export function requireCurrentView({ ageMs }: Pick<ClusterState, 'ageMs'>): void {
  const age = ageMs?.() ?? 0;
  if (age > oldestViewMs) throw new Error(`the view of the cluster is ${Math.round(age / 1_000)} s old`);
}
