/** Shows on the page what `status` reports about stopped, dead and detached instances. Pure. */
import type { Description } from '../../../agent/protocol.ts';
import type { RegionGroup } from '../../cli/status/aws.ts';
import { findHostProblems, listCurrentMembers, parseEc2State, warnOfHosts } from '../../cli/status/hosts.ts';
import type { InstanceFacts } from './members.ts';
import type { MemberView, UpkeepView } from './views.ts';

export interface HostsView {
  readonly upkeep: Pick<UpkeepView, 'emergency' | 'problem' | 'surplus'>;
  /** Each begins with the id of its instance. */
  readonly remarks: readonly string[];
}

export const noHostFindings: HostsView = { upkeep: {}, remarks: [] };

/**
 * @param groups read after the instances. Empty if they are unknown
 * @param at ISO 8601
 */
export function hostsView(
  inEc2: readonly InstanceFacts[],
  agents: readonly Description[],
  groups: readonly RegionGroup[],
  at: string,
): HostsView {
  const [home] = groups;
  if (home === undefined) return noHostFindings;
  const inGroups = groups.flatMap((group) => group.instances);
  const instances = inEc2.map(({ instanceId, zone, address, state, stateReason }) => ({
    instanceId,
    zone,
    address,
    lifecycleState: state === 'shutting-down' ? 'Terminating' : 'Detached',
    ...inGroups.find((one) => one.instanceId === instanceId),
    ...parseEc2State(state, stateReason),
    agent: agents.find((one) => one.instanceId === instanceId) ?? null,
    unreachable: null,
  }));
  const desired = groups.reduce((sum, group) => sum + group.desired, 0);
  const facts = {
    at,
    group: { name: home.name, desired, instances, suspended: groups.flatMap((group) => group.suspended) },
  };
  const [first] = findHostProblems(facts);
  const listed = listCurrentMembers(instances)?.map(({ name }) => name) ?? [];
  const surplus = instances.map(({ instanceId }) => instanceId).filter((id) => !listed.includes(id));
  const isComplete = listed.length > 0 && instances.length - surplus.length >= desired;
  return {
    upkeep: {
      ...(first && (first.heading === 'quorum-needs-instances' ? { emergency: first.text } : { problem: first.text })),
      ...(isComplete && surplus.length > 0 && { surplus }),
    },
    remarks: warnOfHosts(facts).map(({ text }) => text),
  };
}

export function withRemarks(member: MemberView, { remarks }: HostsView): MemberView {
  return { ...member, reasons: [...remarks.filter((text) => text.startsWith(member.instanceId)), ...member.reasons] };
}
