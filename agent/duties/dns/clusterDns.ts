/**
 * Derives the DNS records from the view of the cluster. Each writer writes all records from its own view, so writers
 * need no lock among themselves, and the leader's agent corrects what an outdated view has caused. A view
 * that misses members which serve is corrected first (model/dns/wrongViews.ts). No agent writes
 * without a view, or before a new cluster has the auth that its settings ask for (afterAuth.ts).
 *
 * | writer | when | while an operation holds the lock |
 * | --- | --- | --- |
 * | the leader's agent, also while it leaves (leaderWork.ts) | every 5 s, if the records differ | only the clients' records, unless the lock has `allowsJoining` |
 * | a member that leaves (leaderWork.ts) | to drain itself (drain.ts) | the same |
 * | a member that restarts, for settings or for a command (stopping/restartMember.ts) | to drain itself in its turn, and to undrain itself afterwards | all records: the lock decides only whether the restart begins |
 * | the first healthy new voter of an adoption (membership/adoption.ts) | every 5 s while an old member leads, which has no agent | as the leader's agent |
 * | AdoptCluster, through an agent (commands/adoption.ts) | to switch the old names, and to restore them in a rollback | only the old names |
 * | a deployment (tasks/deploy/removeRecords.ts) | deletes the records with the stack, or when the zone or the cluster's name changes | the same as without the lock |
 *
 * An agent that writes all records also updates the load balancer's targets (targets.ts). Once an adoption has
 * switched the old names, every agent writes them too (oldNames.ts). A member that leaves or restarts deregisters its own target.
 */

import { toDnsMembers } from '#model/dns/dnsRecords.ts';
import { listWantedRegions } from '#model/dns/placement.ts';
import { correctView } from '#model/dns/wrongViews.ts';
import { writesOldNames } from '#model/record/adoption.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { listTooSlowForNames } from '#model/rules/shedding.ts';
import { securePort } from '#model/security/transport.ts';
import type { Dns, DnsState, ReconcileFacts } from '../runtime/services/dns.ts';
import { type ClusterState, listTerminating } from '../runtime/view/clusterView.ts';

export interface Exceptions {
  /** Instance id of a member that leaves. Clients no longer get it, also if its group still reports it as in service. */
  readonly leaving?: string;
  /** Name of a member that restarts. It is removed from the client records only, so that peers still find it. */
  readonly drained?: string;
  /** An operation holds the lock: only the clients' records follow the members. */
  readonly paused?: boolean;
  /** As in `ReconcileFacts`. */
  readonly urgent?: boolean;
}

/** Updates the records to match the view. */
export function reconcileDns(dns: Dns, state: ClusterState, exceptions: Exceptions = {}): Promise<DnsState> {
  return dns.reconcile(buildDnsFacts(state, exceptions));
}

export function buildDnsFacts(
  state: ClusterState,
  { leaving, drained, paused, urgent }: Exceptions = {},
): ReconcileFacts {
  const { settings, instances: known, regions, version, transport, adoption } = state;
  const findInstance = (name: string) => known.find(({ instanceId }) => instanceId === name);
  const findAddress = (name: string) => findInstance(name)?.address;
  // EC2 lists no instances of a region that does not answer.
  const isRunning = ({ name, instance, isGivenUp }: KnownMember) =>
    name !== '' && instance !== 'gone' && !isGivenUp && (findInstance(name)?.state ?? 'running') === 'running';
  const members = correctView(state.members, isRunning);
  const { hostedZone, recordTtlSeconds, legacyNames, loadBalancer, takeoverRequestedAt } = settings;
  const going = new Set(listTerminating(regions));
  const tooSlow = listTooSlowForNames(members);
  // A member that has not started has no name.
  const isHidden = ({ id, name, differs }: KnownMember) =>
    name === '' || [drained, state.drained].includes(name) || differs || tooSlow.includes(id);
  const advertised = members.map((member) => (isHidden(member) ? { ...member, healthy: false } : member));
  const listed = members.map(({ name }) => name);
  const zone = { zoneId: hostedZone.id, zoneName: hostedZone.name, ttlSeconds: recordTtlSeconds };
  const facts = {
    ...zone,
    transport,
    securePort: securePort(version, transport, legacyNames !== undefined),
    members: toDnsMembers(advertised, going, new Set(leaving === undefined ? [] : [leaving]), findAddress),
    regions: regions.map(({ region }) => region),
    wantedRegions: listWantedRegions(regions, settings.regions),
    ...(legacyNames && adoption && writesOldNames(adoption) && { oldNames: { ...legacyNames, adoption, listed } }),
    ...(takeoverRequestedAt && { takeoverRequestedAt }),
    ...(urgent && { urgent }),
    ...(state.ageMs && { ageMs: state.ageMs }),
  };
  return paused
    ? { ...facts, paused }
    : { ...facts, ...(loadBalancer && { targetGroupArn: loadBalancer.targetGroupArn }) };
}
