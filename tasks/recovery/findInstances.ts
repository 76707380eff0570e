import { readGroups } from '../aws/group.ts';
import { clusterInstances } from '../aws/instances.ts';
import { read, readMembershipTurn } from '../aws/record.ts';
import type { ClusterInstance } from '../shared/decide/group.ts';
import type { MemberReport } from '../shared/decide/memberReports.ts';
import { describeRunning, retryTransientProblems } from '../shared/queryAgents.ts';
import { describeSilentInstances } from './decide/recoveryPlan.ts';

export interface FoundInstances {
  /** Without new ones, on which no etcd has started and whose agent does not answer yet. */
  readonly instances: readonly ClusterInstance[];
  /** Of the running ones. */
  readonly reports: readonly MemberReport[];
  /** Whether the groups of all regions want no instances. */
  readonly isUnwanted: boolean;
}

/** For members whose agent restarts. */
const restartMs = 45_000;

/**
 * Returns the instances that may have data of the cluster, and what their agents report. One that is missing would be
 * terminated without its data, or continue the old cluster.
 */
export function findInstances(execution: string): Promise<FoundInstances> {
  return retryTransientProblems(async () => {
    const groups = await readGroups();
    const isUnwanted = groups.every(({ desiredCapacity }) => desiredCapacity === 0);
    const inGroups = groups.flatMap(({ instances }) => instances.map(({ instanceId }) => instanceId));
    const first = await describeRunning(await clusterInstances(inGroups), execution);
    const members = first.flatMap(({ description }) => description?.member?.members.map(({ name }) => name) ?? []);
    const found = await clusterInstances([...inGroups, ...members]);
    const others = found.filter(({ instanceId }) => !first.some((report) => report.instanceId === instanceId));
    const reports = [...first, ...(await describeRunning(others, execution))];
    const answers = ({ instanceId }: ClusterInstance) =>
      reports.some((report) => report.instanceId === instanceId && report.description !== null);
    const mayHaveData = await Promise.all(found.map(async (one) => answers(one) || hasStarted(one.instanceId)));
    const instances = found.filter((_, index) => mayHaveData[index]);
    const running = instances.filter(({ state }) => state === 'pending' || state === 'running');
    return {
      seen: { instances, reports, isUnwanted },
      passing: describeSilentInstances({ instances: running, reports }),
    };
  }, restartMs);
}

/** An agent claims its member in the record before its first etcd starts. */
export async function hasStarted(member: string): Promise<boolean> {
  return (await read(`started#${member}`)) !== null;
}

/**
 * Returns the names of members that this cluster did not start. They may continue it, also without any instance.
 * @param members names that the instances know
 * @param clusterId of the archive
 */
export async function findForeignMembers(members: readonly string[], clusterId?: string): Promise<readonly string[]> {
  const { outside } = (await readMembershipTurn()) ?? {};
  const isSame = clusterId === undefined || outside?.clusterId === clusterId;
  const known = members.length === 0 && isSame ? (outside?.names ?? []) : members;
  const names = [...new Set(known)].filter((name) => name !== '');
  const started = await Promise.all(names.map(hasStarted));
  return names.filter((_, index) => !started[index]).sort();
}
