/** The status of the members in one region other than the home, from their agents alone. Pure. */
import type { Problem } from '#model/reports/problems.ts';
import { listHealthReasons } from '#model/reports/reasons.ts';
import { quorum } from '#model/rules/membership.ts';
import {
  assessCluster,
  isStopped,
  lacksLeader,
  listCurrentMembers,
} from '../../../tasks/shared/decide/clusterPicture.ts';
import { labelledLines, type Outcome, paragraphs, wrapped } from '../shared/form.ts';
import { commandLine } from '../shared/options.ts';
import { durationText, table } from '../shared/text.ts';
import type { InstanceFacts } from './facts.ts';
import { toSeenPart } from './service.ts';
import { cellsOf } from './text.ts';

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

/** @param withMembers returns the lines that stand for the table of the region's members */
export function describeRegion(status: RegionStatus, withMembers = (lines: readonly string[]) => lines): Outcome {
  const { cluster, region, homeRegion, at, instances, problems } = status;
  const rows = instances.map((one) => {
    const { instance, zone, address, role, health, etcd } = cellsOf(one);
    return [instance, zone, address, role, health, etcd, one.agent?.tls?.endsAt ?? '-'];
  });
  const columns = ['instance', 'zone', 'address', 'role', 'health', 'etcd', 'certificates expire'];
  return {
    details: paragraphs(
      [`Cluster ${cluster}, without asking its home region ${homeRegion}. Status of ${at}`],
      withMembers([`Members in ${region}`, ...(rows.length === 0 ? ['  none'] : table([columns, ...rows]))]),
      labelledLines([
        ['Leader', [describeLeader(status)]],
        ['Voters', describeVoters(status)],
        ['Certificates', describeExpiry(status)],
        ['Runbook', [`${commandLine('runbook')} ${homeSilentHeading}`]],
      ]),
      problems.length === 0 ? [] : ['Problems', ...problems.flatMap(({ text }) => wrapped('  - ', text))],
    ),
    result: describeVerdict(status),
  };
}

function describeLeader({ leader, instances, region }: RegionStatus): string {
  if (leader === null) return 'none is known';
  return `${leader}, in ${instances.some(({ instanceId }) => instanceId === leader) ? region : 'another region'}`;
}

/** The members of a third region are not asked either, so nothing is known about their health. */
function describeVoters({ instances, region }: RegionStatus): readonly string[] {
  const voters = listCurrentMembers(instances)?.filter(({ isLearner }) => !isLearner);
  if (voters === undefined) return [];
  const here = voters.filter(({ name }) => instances.some(({ instanceId }) => instanceId === name)).length;
  const count = `${here} of ${voters.length} are in ${region}, and the quorum is ${quorum(voters.length)}.`;
  return [here >= quorum(voters.length) ? count : `${count} Run this command for each other region too.`];
}

function describeExpiry({ certificatesExpireAt, at, region, homeRegion }: RegionStatus): readonly string[] {
  if (certificatesExpireAt === null) return [];
  const leftMs = Date.parse(certificatesExpireAt) - Date.parse(at);
  const when = leftMs > 0 ? `expires in ${durationText(leftMs)}` : 'has expired';
  return [`The first one in ${region} ${when}. Only the signer in ${homeRegion} can renew them.`];
}

function describeVerdict({ serves, cluster, region }: RegionStatus): string {
  if (serves === null) return `Unknown: the agents in ${region} do not show whether cluster ${cluster} serves.`;
  return serves
    ? `Serving: cluster ${cluster} has a quorum, and answers in ${region}.`
    : `Not serving: no member of cluster ${cluster} in ${region} has a leader.`;
}
