import type { StopFacts } from '#model/rules/stopping.ts';
import { type ClusterView, isAlone, listTerminating } from '../runtime/view/clusterView.ts';

/** Returns what a view says about a stop of this instance's member. */
export function toStopFacts(view: ClusterView, instanceId: string): StopFacts {
  const { members = null, leaderId = null, regions = [] } = view.state ?? {};
  const ownId = members?.find(({ name }) => name === instanceId)?.id ?? null;
  return { ownId, members, leaderId, isAlone: isAlone(view), terminating: listTerminating(regions) };
}
