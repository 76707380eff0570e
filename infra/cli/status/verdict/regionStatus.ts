/** The status of the members in one region other than the home, from their agents alone. Pure. */
import type { Problem } from '#model/reports/problems.ts';
import { listHealthReasons } from '#model/reports/reasons.ts';
import { assessCluster, isStopped, lacksLeader } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import type { InstanceFacts } from '../facts.ts';
import { toSeenPart } from './clientService.ts';

export interface RegionFacts {
  readonly cluster: string;
  readonly region: string;
  readonly homeRegion: string;
  /** ISO 8601 */
  readonly at: string;
  readonly instances: readonly InstanceFacts[];
}

/** What `--json` prints. */
export interface RegionStatus extends RegionFacts {
  readonly ok: boolean;
  /** Whether the members of this region serve; null: unknown. False says nothing about the other regions. */
  readonly serves: boolean | null;
  /** Name of the leader of the serving members, which can be in any region. */
  readonly leader: string | null;
  /** When the first certificate in this region expires, ISO 8601; null: no agent reports one. */
  readonly certificatesExpireAt: string | null;
  readonly problems: readonly Problem[];
}

export const homeSilentHeading = 'home-region-silent';

export function judgeRegion(facts: RegionFacts): RegionStatus {
  const agents = facts.instances.flatMap(({ agent }) => agent ?? []);
  // A linearizable read needs a quorum. A leader's name alone can be stale.
  const serving = agents.find(({ answersReads }) => answersReads);
  const serves = serving !== undefined || (areAllDown(facts.instances) ? false : null);
  const { members = [], leaderId = null } = serving?.member ?? {};
  // The agents' own problems are left out, because their remedies need the home region.
  const texts = [...(serves ? [] : [describeOtherVoters(facts)]), ...facts.instances.flatMap(listReasons)];
  return {
    ok: texts.length === 0,
    serves,
    leader: members.find(({ id }) => id === leaderId)?.name ?? leaderId,
    certificatesExpireAt: agents.flatMap(({ tls }) => tls?.endsAt ?? []).sort()[0] ?? null,
    problems: texts.map((text) => ({ text, heading: homeSilentHeading })),
    ...facts,
  };
}

/** An instance that does not answer may serve, unless it is no member: a successor cannot start without the home. */
function areAllDown(instances: readonly InstanceFacts[]): boolean {
  const listed = instances.flatMap(({ agent }) => agent?.member?.members.map(({ name }) => name) ?? []);
  const isDown = (one: InstanceFacts): boolean => {
    if (one.agent !== null) return lacksLeader(one.agent) || one.agent.etcd.pid === null;
    return one.isTerminated || isStopped(one) || (listed.length > 0 && !listed.includes(one.instanceId));
  };
  return instances.length > 0 && instances.every(isDown);
}

function listReasons({ instanceId, agent, unreachable, isTerminated }: InstanceFacts): readonly string[] {
  if (agent === null) return isTerminated ? [] : [`${instanceId}: ${unreachable}`];
  const phase = agent.phase === 'running' ? [] : [agent.reason];
  const health = listHealthReasons(agent.health).map(({ text }) => text);
  return [...phase, ...health].map((reason) => `${instanceId}: ${reason}`);
}

/** A region that is cut off from this one can still take writes, by any member list that may be current. */
function describeOtherVoters({ region, instances }: RegionFacts): string {
  const { voters, couldBeQuorum } = assessCluster(toSeenPart({ instances }));
  const mayBeQuorum = voters.length === 0 || couldBeQuorum(({ id }) => instances.every((one) => one.instanceId !== id));
  const others = mayBeQuorum
    ? 'The voters in other regions could be a quorum, and may still take writes'
    : 'The voters in other regions are no quorum by themselves';
  return `no agent in ${region} reports a member that serves. ${others}`;
}
