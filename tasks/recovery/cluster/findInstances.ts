/** Finds the instances and members that may have data of the cluster. */

import { readGroups } from '../../aws/group.ts';
import { type ClusterInstance, clusterInstances } from '../../aws/instances.ts';
import { readItem } from '../../aws/record.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';
import { describeRunning, retryTransientProblems } from '../../cluster/queryAgents.ts';
import { describeSilentInstances } from '../decide/recoveryPlan.ts';

export interface FoundInstances {
  /** Without new ones, on which no etcd has started and whose agent does not answer yet. */
  readonly instances: readonly ClusterInstance[];
  /** What the agents of the running instances report. */
  readonly reports: readonly MemberReport[];
  /** Whether the groups of all regions want no instances. */
  readonly isUnwanted: boolean;
}

/** How long a silent agent is queried again, because it may be restarting. */
const restartMs = 45_000;

/**
 * Returns the instances that may have data of the cluster, and what their agents report. An instance that this list
 * lacks would be terminated before its data is stored, or would continue the old cluster.
 * @param givingUp as for readGroups
 */
export function findInstances(execution: string, givingUp?: string): Promise<FoundInstances> {
  return retryTransientProblems(async () => {
    const groups = await readGroups(givingUp);
    const isUnwanted = groups.every(({ desiredCapacity }) => desiredCapacity === 0);
    const inGroups = groups.flatMap(({ instances }) => instances.map(({ instanceId }) => instanceId));
    const firstReports = await describeRunning(await clusterInstances(inGroups, givingUp), execution);
    const members = firstReports.flatMap(
      ({ description }) => description?.member?.members.map(({ name }) => name) ?? [],
    );
    const candidates = await clusterInstances([...inGroups, ...members], givingUp);
    const notQueried = candidates.filter(
      ({ instanceId }) => !firstReports.some((report) => report.instanceId === instanceId),
    );
    const reports = [...firstReports, ...(await describeRunning(notQueried, execution))];
    const answers = ({ instanceId }: ClusterInstance) =>
      reports.some((report) => report.instanceId === instanceId && report.description !== null);
    const mayHaveData = await Promise.all(candidates.map(async (one) => answers(one) || hasStarted(one.instanceId)));
    const instances = candidates.filter((_, index) => mayHaveData[index]);
    const running = instances.filter(({ state }) => state === 'pending' || state === 'running');
    return {
      answer: { instances, reports, isUnwanted },
      passing: describeSilentInstances({ instances: running, reports }).map(({ text }) => text),
    };
  }, restartMs);
}

/** Returns whether etcd has ever started on an instance. Its agent records that before the first start. */
export async function hasStarted(member: string): Promise<boolean> {
  return (await readItem(`started#${member}`)) !== null;
}

/**
 * Returns the names of members that this cluster did not start. They may continue it, also without any instance.
 * @param members names that the instances know
 * @param clusterId of the archive
 */
export async function findForeignMembers(members: readonly string[], clusterId?: string): Promise<readonly string[]> {
  const { outside } = (await readItem('membership')) ?? {};
  const isSameCluster = clusterId === undefined || outside?.clusterId === clusterId;
  const listed = members.length === 0 && isSameCluster ? (outside?.names ?? []) : members;
  const names = [...new Set(listed)].filter((name) => name !== '');
  const started = await Promise.all(names.map(hasStarted));
  return names.filter((_, index) => !started[index]).sort();
}
