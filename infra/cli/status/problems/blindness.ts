/** Tells a cluster that does not serve from one that its agents cannot observe. Pure. */

import type { Problem } from '#model/reports/problems.ts';
import { toRun } from '#model/reports/wayOut.ts';
import type { Assessment } from '#model/rules/assessment.ts';
import type { Description } from '../../../../agent/protocol.ts';
import { isBlind, lacksLeader } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import type { GroupFacts } from '../facts.ts';

/**
 * Returns the problems of a cluster in which no agent sees a leader, if it may serve all the same; none if a
 * member is known to have no leader, or so many members are down that there is no quorum.
 */
export function ofBlindAgents({ instances }: GroupFacts, { serves }: Assessment): Problem[] {
  if (instances.some(({ agent }) => agent !== null && lacksLeader(agent))) return [];
  const blind = instances.flatMap(({ agent }) => (agent !== null && isBlind(agent) ? [agent] : []));
  if (blind.length === 0 || serves === 'no') return [];
  const names = blind.map(({ instanceId }) => instanceId).join(', ');
  const text = `etcd runs on ${names}, but does not answer the agents there: it is not known whether the cluster serves its clients`;
  const ways = [toRun('check that from a client', 'etcdctl', 'endpoint', 'health')];
  return [{ text, heading: 'etcd-not-observed', ways }, notArchived('no agent sees a leader')];
}

/** Only the leader's agent writes the archive, and only while its etcd reports that it leads. */
export function ofBlindLeader({ member }: Description, { instances }: GroupFacts): Problem[] {
  const name = member?.members.find(({ id }) => id === member.leaderId)?.name;
  const agent = instances.find(({ instanceId }) => instanceId === name)?.agent;
  return agent != null && isBlind(agent) ? [notArchived(`${name} leads, but its etcd does not answer its agent`)] : [];
}

function notArchived(why: string): Problem {
  return { text: `the archive is not being written: ${why}`, heading: 'archive-late', code: 'noLeader' };
}
