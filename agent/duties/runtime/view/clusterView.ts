/** Reads the state of the cluster: the groups of all regions, the instances, and the members. */

import { isAt, listClientAddresses } from '#model/dns/addresses.ts';
import type { AdoptionRecord } from '#model/record/adoption.ts';
import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import { findAgentFault, judgeOwnReport } from '#model/record/presence.ts';
import type { OutsideMembers } from '#model/record/record.ts';
import type { TransportMode } from '#model/record/start.ts';
import { getReasonCode, type ReasonCode } from '#model/reports/reasons.ts';
import { deadHostAfterMs } from '#model/rules/deadHosts.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { chooseMemberView, type OddView } from '#model/rules/memberViews.ts';
import type { Need, Signs } from '#model/rules/regionReads.ts';
import { sumWanted } from '#model/rules/regions.ts';
import { forgetsLeader } from '#model/versions/lostLeader.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { type AutoScalingGroup, type Ec2Instance, isTerminating } from '../../../clients/aws/group.ts';
import type { ListedMember } from '../../../clients/etcd/etcdClient.ts';
import { describeError } from '../../../host/errors.ts';
import type { AgentBasics } from '../basics.ts';
import type { MembershipTurns } from '../membershipTurns.ts';
import { createConfirmations } from './confirmations.ts';
import { readActiveSettings, whyRegionIsGivenUp } from './givenUp.ts';
import { createMemberInstances, findInstanceId } from './memberInstances.ts';
import { hasEnded, isBeingTerminated, isKeptIn } from './memberPlaces.ts';
import { createMemberQuery, listRunningAddresses } from './memberQuery.ts';
import type { Peer } from './peers.ts';
import type { RegionView } from './regionViews.ts';
import type { Reading, ReadRegions } from './shareRegions.ts';
import { findSigns, hasNewLeaver } from './signs.ts';

export interface ClusterState {
  readonly settings: ClusterSettings;
  /** Group of this agent's own region. */
  readonly group: AutoScalingGroup;
  readonly regions: readonly RegionView[];
  /** Instances of all regions that answer. */
  readonly instances: readonly Ec2Instance[];
  /** The members as the healthy ones list them. */
  readonly members: readonly KnownMember[];
  readonly leaderId: string | null;
  readonly clusterId: string;
  /** X.Y.Z: the lowest version of the healthy members. */
  readonly version: string;
  /** Members that answered, healthy ones first. */
  readonly peers: readonly Peer[];
  /** Responses that were ignored because they contradict the others. */
  readonly odd: readonly OddView[];
  readonly sinceChangeMs: number;
  /** Foreign voters in the record. */
  readonly outside: OutsideMembers | null;
  /** Absent or null: there is none, or its settings were removed. */
  readonly adoption?: AdoptionRecord | null;
  /** How clients connect to the members. */
  readonly transport: TransportMode;
  /** Ids of the voters of the last comparison in which all held the same data; absent: unknown. */
  readonly agreedVoters?: readonly string[];
  /** Instance whose member is being restarted; absent or null: none. */
  readonly drained?: string | null;
  /** Returns the milliseconds since the members were queried. */
  readonly ageMs?: () => number;
}

/** The state of the cluster, or the reason why it is unknown. Without it, nothing may be changed. */
export type ClusterView =
  | { readonly state: ClusterState }
  | {
      readonly state: null;
      readonly reason: string;
      /** Absent: `other`. */
      readonly code?: ReasonCode;
      /** For a minute, no member has answered a linearizable read or reported a leader. */
      readonly leaderless?: boolean;
      /** All regions together want one instance and have one, so no other member could answer. */
      readonly alone?: boolean;
      /** All regions want no instances. */
      readonly unwanted?: boolean;
      /** Every other instance is terminated. */
      readonly last?: boolean;
    };

/**
 * Always queries etcd and the record. Answers of EC2 and Auto Scaling are reused as far as the need allows.
 * @param need default: `instances`
 */
export type ReadClusterView = (need?: Need) => Promise<ClusterView>;

/** Returns the ids of the instances that their groups terminate. */
export function listTerminating(regions: ClusterState['regions']): readonly string[] {
  return regions
    .flatMap(({ group }) => group?.instances.filter(isTerminating) ?? [])
    .map(({ instanceId }) => instanceId);
}

/** Returns whether this is the only member. */
export function isAlone(view: ClusterView): boolean {
  return view.state === null ? view.alone === true : view.state.members.length === 1;
}

/**
 * After this time, a cluster that was the only one on our instances stays the valid one, even if an instance reports
 * another later. RecoverCluster terminates the members of the old cluster before the new one starts.
 */
const incumbentAfterMs = 60_000;
/** Longer than an election, and than a disk that does not answer for a moment. */
const leaderlessMs = 60_000;

/**
 * @param transport returns the last known transport of the cluster
 * @param ownPeerPorts returns the results of this agent's probes
 */
export function createClusterView(
  basics: AgentBasics,
  readRegions: ReadRegions,
  turns: Pick<MembershipTurns, 'state'>,
  transport: () => TransportMode,
  ownPeerPorts: () => KnownMember['peerPorts'] = () => undefined,
): ReadClusterView {
  const { identity, record, etcd, clock } = basics;
  const confirmations = createConfirmations(clock.monotonicMs);
  const findInstance = createMemberInstances(basics);

  let cluster: { readonly id: string; readonly sinceMs: number } | null = null;

  function noteCluster(id: string): void {
    if (cluster?.id !== id) cluster = { id, sinceMs: clock.monotonicMs() };
  }

  function getIncumbentClusterId(): string | null {
    return cluster !== null && clock.monotonicMs() - cluster.sinceMs >= incumbentAfterMs ? cluster.id : null;
  }

  async function readRecord(settings: ClusterSettings) {
    const [turn, relieved, data, adoption] = await Promise.all([
      turns.state(),
      record.relievedMembers(),
      record.read('data'),
      settings.adopt || settings.legacyNames ? record.read('adoption') : null,
    ]);
    return { ...turn, settings, relieved, data, adoption };
  }

  /** Only the agents of other members are judged. */
  async function readAgentNote(instanceId: string | null): Promise<Partial<KnownMember>> {
    if (instanceId === null) return {};
    if (instanceId === identity.instanceId) {
      const peerPorts = ownPeerPorts();
      return peerPorts ? { peerPorts } : {};
    }
    const presence = await record.readPresence(instanceId);
    const agentFault = findAgentFault(presence, clock.awsMs());
    if (agentFault === 'silent') return { agentFault };
    const { diagnosis, roundTripMs, unconnectedPeers, peerPorts, certifiedNames } = presence ?? {};
    const reportsServing = presence && judgeOwnReport(presence);
    return {
      ...(agentFault && { agentFault }),
      ...(diagnosis && { diagnosis }),
      ...(roundTripMs !== undefined && { roundTripMs }),
      ...(unconnectedPeers && { unconnectedPeers }),
      ...(peerPorts && { peerPorts }),
      ...(certifiedNames && { certifiedNames }),
      ...(reportsServing !== null && { reportsServing }),
    };
  }

  async function readClusterView(need: Need): Promise<ClusterView> {
    const [settings, givenUp] = await Promise.all([readActiveSettings(record), whyRegionIsGivenUp(basics)]);
    // Without a view, the agent neither joins, nor changes members, nor writes DNS records.
    if (givenUp !== null) return unknown(givenUp);
    if (settings === null) return unknown('the deployment has not written the settings of this cluster yet');
    const [first, recorded] = await Promise.all([readRegions(settings, need), readRecord(settings)]);
    const query = createMemberQuery(etcd, recorded);
    const queriedAtMs = clock.monotonicMs();

    async function queryView(reading: Reading): Promise<{ view: ClusterView; signs: Signs }> {
      const answers = await query(reading.regions);
      const view = await buildView(recorded, reading, answers);
      const hasLeaver = need !== 'members' && view.state !== null && (await hasNewLeaver(view.state, basics));
      return { view, signs: { ...findSigns(view.state, reading.regions, answers, identity.instanceId), hasLeaver } };
    }

    const found = await queryView(first);
    const last = await first.after(found.signs);
    const { view, signs } = last.regions === first.regions ? found : await queryView(last);
    last.note(signs);
    return view.state === null ? view : { state: { ...view.state, ageMs: () => clock.monotonicMs() - queriedAtMs } };
  }

  async function buildView(
    recorded: Awaited<ReturnType<typeof readRecord>>,
    reading: Reading,
    answers: readonly Peer[],
  ): Promise<ClusterView> {
    const { settings, sinceChangeMs, newMember, outside, drained, relieved, data, adoption } = recorded;
    const { regions } = reading;
    const group = regions.find(({ region }) => region === identity.region)?.group;
    if (group == null) return unknown(`Auto Scaling of ${identity.region} has no group ${settings.groupName}`);
    const known = regions.flatMap(({ instances }) => instances);
    const addresses = listRunningAddresses(regions);
    const isOwn = ({ address }: Peer) => addresses.includes(address);
    const views = answers
      .filter(({ healthy }) => healthy)
      .map((peer) => ({ ...peer.list, address: peer.address, leaderId: peer.leaderId, own: isOwn(peer), peer }));
    const incumbent = getIncumbentClusterId();
    const decision = chooseMemberView(views, incumbent, (address, differs) =>
      confirmations.confirmed(`list ${address}`, differs),
    );
    if (decision === null) {
      const wanted = sumWanted(regions);
      const remaining = known.filter((one) => one.instanceId !== identity.instanceId && !hasEnded(one));
      return {
        ...unknown('no member answers a linearizable read'),
        leaderless: confirmations.confirmed('no leader', !answers.some(followsLeader), leaderlessMs),
        alone: addresses.length === 1 && wanted === 1,
        unwanted: wanted === 0,
        last: remaining.length === 0,
      };
    }
    confirmations.confirmed('no leader', false);
    if (decision.view === null) return unknown(decision.reason);
    const { odd } = decision;
    const first = decision.view.peer;
    const peers = markOddAsUnhealthy(answers, odd);
    const healthy = peers.filter((peer) => peer.healthy);
    const members = await Promise.all(
      first.list.members.map(async (member): Promise<KnownMember> => {
        const isOld = member.name !== '' && adoption?.old.members.some(({ name }) => name === member.name);
        const instanceId = isOld ? null : findInstanceId(member, newMember, known);
        const { zone, region, instance, foreign, isGivenUp } = await findInstance(
          member.id,
          instanceId,
          reading,
          member.isLearner,
        );
        const noted: Partial<KnownMember> = foreign ? {} : await readAgentNote(instanceId);
        const { id, name, peerUrls, isLearner } = member;
        const isSilent = !answers.some(({ address }) => answersAt(member, address));
        const seemsDead = isSilent && isBeingTerminated(instanceId, regions);
        const seemsAbandoned = noted.agentFault === 'silent' && isKeptIn(instanceId, regions);
        return {
          id,
          name,
          peerUrls,
          isLearner,
          zone,
          region,
          ...(regions.length > 1 && region === identity.homeRegion && { isAtHome: true }),
          healthy: healthy.some(({ address }) => answersAt(member, address)),
          instance,
          ...(confirmations.confirmed(`dead ${id}`, seemsDead, deadHostAfterMs) && { isSilentInTermination: true }),
          ...(confirmations.confirmed(`abandoned ${id}`, seemsAbandoned, deadHostAfterMs) && { isAbandoned: true }),
          ...(foreign && { foreign }),
          ...(isGivenUp && { isGivenUp }),
          ...(relieved.includes(name) && { relieved: true }),
          ...noted,
          ...(data?.findings.some(({ memberId }) => memberId === id) && { differs: true }),
        };
      }),
    );
    // EC2 may have omitted the instance: then there are two clusters of our own. The address of a terminated instance
    // may have been reused.
    const apart = odd.find(({ address, elsewhere }) =>
      members.some(
        (one) =>
          elsewhere && incumbent === null && !one.foreign && one.instance !== 'gone' && isAt(one.peerUrls, address),
      ),
    );
    if (apart !== undefined) return unknown(`two clusters: ${apart.text}`);
    noteCluster(first.list.clusterId);
    const own = healthy.filter(isOwn);
    return {
      state: {
        settings,
        group,
        regions,
        instances: known,
        members,
        leaderId: first.leaderId,
        clusterId: first.list.clusterId,
        version:
          (own.length > 0 ? own : healthy).map(({ version }) => version).sort(compareVersions)[0] ?? first.version,
        peers,
        odd,
        sinceChangeMs,
        outside,
        ...(adoption && { adoption }),
        transport: transport(),
        agreedVoters: data?.agreedVoters ?? [],
        drained,
      },
    };
  }

  return async (need = 'instances') => {
    try {
      return await readClusterView(need);
    } catch (error) {
      return unknown(describeError(error), getReasonCode(error as Error));
    }
  };
}

function followsLeader({ version, leaderId }: Peer): boolean {
  return leaderId !== null && forgetsLeader(version);
}

function answersAt(member: ListedMember, address: string): boolean {
  return isAt(member.peerUrls, address) || listClientAddresses(member).includes(address);
}

/**
 * Marks members with contradicting responses as not healthy, so that no change goes through them. Ignores an etcd of
 * another cluster.
 */
function markOddAsUnhealthy(peers: readonly Peer[], odd: readonly OddView[]): readonly Peer[] {
  const isOdd = ({ address }: Peer) => odd.some((one) => one.address === address);
  return [...peers.filter((peer) => !isOdd(peer)), ...peers.filter(isOdd).map((peer) => ({ ...peer, healthy: false }))];
}

function unknown(reason: string, code: ReasonCode = 'other'): Extract<ClusterView, { state: null }> {
  return { state: null, reason, ...(code !== 'other' && { code }) };
}
