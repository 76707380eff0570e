/** The instances of a cluster, as ../readInstances.ts returns them. `status --json` prints these fields. Pure. */

import type { Description } from '../../../agent/protocol.ts';
import { isStopped, listCurrentMembers, type SilentPlace, waitsToJoin } from './clusterPicture.ts';
import { listedNames, type MemberReport } from './memberReports.ts';
import { parseTransitionTime } from './transitionTime.ts';

export interface GroupFacts {
  readonly name: string;
  readonly desired: number;
  readonly instances: readonly InstanceFacts[];
  readonly suspended: readonly { readonly process: string; readonly reason: string }[];
}

export interface InstanceFacts {
  readonly instanceId: string;
  readonly zone: string;
  /** Lifecycle state in Auto Scaling: `InService`, `Terminating:Wait`, ... `Detached`: the group does not list it. */
  readonly lifecycleState: string;
  /** Set if the group has marked it as unhealthy. */
  readonly isUnhealthy?: true;
  /** State in EC2: `running`, `stopped`, ... Absent if EC2 does not answer, or does not list it. */
  readonly state?: string;
  /** ISO 8601. Absent unless it is stopped, and EC2 reports since when. */
  readonly stoppedAt?: string;
  readonly address: string | null;
  /** Set if the group lists it as terminating, and EC2 has released its address. */
  readonly isTerminated?: true;
  /** Report of the agent. Null if it could not be reached. */
  readonly agent: Description | null;
  /** Why the agent could not be reached. */
  readonly unreachable: string | null;
  /** Set if Systems Manager of its region did not answer. */
  readonly isRegionSilent?: true;
}

export type UnreadPlace = SilentPlace & { readonly reason: string };
type Instances = readonly InstanceFacts[];

/** The lifecycle state of an instance whose group could not be read. */
export const unknownState = 'not known';

/** @param reason EC2's StateTransitionReason */
export function parseEc2State(state: string, reason = ''): Pick<InstanceFacts, 'state' | 'stoppedAt'> {
  const stoppedAt = parseTransitionTime(reason);
  return { state, ...(isStopped({ state }) && stoppedAt !== null && { stoppedAt }) };
}

/** Without a quorum, every instance that does not answer may have a member. */
export function selectMembers(instances: Instances): Instances {
  const listed = listCurrentMembers(instances);
  return instances.filter(({ instanceId, agent }) =>
    listed === null ? !waitsToJoin(agent) : listed.some(({ name }) => name === instanceId),
  );
}

/** Leaves out detached instances without a member: they are no part of the cluster. */
export function withoutStrays(instances: Instances): Instances {
  const members = selectMembers(instances);
  return instances.filter((one) => one.lifecycleState !== 'Detached' || members.includes(one));
}

/** Returns the agents' answers as the tasks see them, so that advice can use the rules of the plans. */
export function listReports({
  group: { instances },
  silent,
}: {
  readonly group: GroupFacts;
  readonly silent: readonly SilentPlace[];
}): readonly MemberReport[] {
  const reports = instances
    .filter(({ lifecycleState }) => !lifecycleState.startsWith('Terminat'))
    .map(({ instanceId, agent, unreachable }) => ({ instanceId, description: agent, problem: unreachable ?? '' }));
  if (silent.length === 0) return reports;
  // The members of a region that does not answer are unknown, and not lost.
  const unseen = listedNames(reports).filter((name) => instances.every(({ instanceId }) => instanceId !== name));
  return [...reports, ...unseen.map((instanceId) => ({ instanceId, description: null, problem: '' }))];
}
