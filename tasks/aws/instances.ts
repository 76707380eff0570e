/** Instances of the cluster, as described by EC2. */
import {
  type DescribeInstancesCommandInput,
  EC2Client,
  type Instance,
  paginateDescribeInstanceStatus,
  paginateDescribeInstances,
  TerminateInstancesCommand,
} from '@aws-sdk/client-ec2';
import { clusterTag } from '../../agent/protocol.ts';
import { environment } from './environment.ts';
import { listed } from './pages.ts';
import { readActiveRegions } from './record.ts';
import { regions } from './regions.ts';
import { findInRegions, perMemberRegion } from './silentRegion.ts';

export type { Instance };

/** An instance of the cluster that is not terminated. */
export interface ClusterInstance {
  readonly instanceId: string;
  readonly region: string;
  /** `pending`, `running`, `shutting-down`, `stopping` or `stopped`. */
  readonly state: string;
}

/** An instance as described by EC2. */
export interface DescribedInstance {
  /** `running`, `terminated`, ... */
  readonly state: string;
  /** Private IPv4 address. Null if the instance has none, or has terminated. */
  readonly address: string | null;
  readonly tags: Readonly<Record<string, string>>;
}

const client = perMemberRegion((region) => new EC2Client({ region }));

export function listInstances(region: string, input: DescribeInstancesCommandInput): Promise<readonly Instance[]> {
  const pages = paginateDescribeInstances({ client: client(region) }, input);
  return listed(pages, (page) => page.Reservations?.flatMap(({ Instances = [] }) => Instances));
}

/**
 * Returns private IPv4 addresses by instance id. Terminating instances have none. Instances that EC2 does not know
 * (yet) are left out: the filter ignores them, while a request by id would fail for all.
 */
export async function privateAddresses(
  region: string,
  instanceIds: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  if (instanceIds.length === 0) return new Map();
  const instances = await listInstances(region, { Filters: [{ Name: 'instance-id', Values: [...instanceIds] }] });
  return new Map(
    instances.flatMap(({ InstanceId, PrivateIpAddress }) =>
      InstanceId !== undefined && PrivateIpAddress !== undefined ? [[InstanceId, PrivateIpAddress] as const] : [],
    ),
  );
}

/**
 * Returns all instances of the cluster that are not terminated, in the regions that were not given up.
 * @param known names of members. A list can omit an instance, so those that are instances are also requested by id
 * @param givingUp as for readActiveRegions
 * @throws Error if one region does not answer
 */
export async function clusterInstances(
  known: readonly string[] = [],
  givingUp?: string,
): Promise<readonly ClusterInstance[]> {
  const active = await readActiveRegions(givingUp);
  const tagged = (await Promise.all(active.map(listClusterInstancesIn))).flat();
  const omitted = [...new Set(known)].filter(
    (id) => id.startsWith('i-') && !tagged.some(({ instanceId }) => instanceId === id),
  );
  const requested = omitted.map(async (instanceId) => {
    const one = await findInstance(instanceId, active);
    if (one === null || one.instance.state === 'terminated') return [];
    return [{ instanceId, region: one.region, state: one.instance.state }];
  });
  return [...tagged, ...(await Promise.all(requested)).flat()];
}

/** Returns the instances of one region that have the cluster's tag, and are not terminated. */
export async function listClusterInstancesIn(region: string): Promise<readonly ClusterInstance[]> {
  const Filters = [{ Name: `tag:${clusterTag}`, Values: [environment('CLUSTER')] }];
  return (await listInstances(region, { Filters }))
    .map(({ InstanceId = '', State }) => ({ instanceId: InstanceId, region, state: State?.Name ?? '' }))
    .filter(({ state }) => state !== 'terminated');
}

export interface ScheduledEvent {
  /** Such as `instance-retirement` or `system-reboot`. */
  readonly code: string;
  /** Epoch milliseconds. */
  readonly atMs: number;
}

/**
 * Returns the next scheduled event of each instance that has one. Auto Scaling replaces the instance at the time of any
 * event, also of a reboot (Auto Scaling guide: About the health checks, Scheduled events). An event that is over stays
 * listed, with a prefix in its description (EC2 API: InstanceStatusEvent).
 */
export async function readScheduledEvents(
  region: string,
  ids: readonly string[],
): Promise<ReadonlyMap<string, ScheduledEvent>> {
  if (ids.length === 0) return new Map();
  const pages = paginateDescribeInstanceStatus({ client: client(region) }, { InstanceIds: [...ids] });
  return new Map(
    (await listed(pages, (page) => page.InstanceStatuses)).flatMap(({ InstanceId = '', Events = [] }) => {
      const [next] = Events.filter(({ Description = '' }) => !/^\[(Completed|Cancell?ed)\]/.test(Description))
        .map(({ Code = 'event', NotBefore }) => ({ code: Code, atMs: NotBefore?.getTime() ?? Date.now() }))
        .sort((a, b) => a.atMs - b.atMs);
      return next === undefined ? [] : [[InstanceId, next] as const];
    }),
  );
}

/** Terminates instances through EC2: the lifecycle hooks of their group do not run. */
export async function terminateInstances(instances: readonly ClusterInstance[]): Promise<void> {
  for (const region of regions()) {
    const InstanceIds = instances.filter((one) => one.region === region).map(({ instanceId }) => instanceId);
    if (InstanceIds.length > 0) await client(region).send(new TerminateInstancesCommand({ InstanceIds }));
  }
}

/**
 * Terminates an instance as a failed host does: its programs get no signal, and its disks no flush (EC2 guide: Methods
 * for terminating an instance). The call succeeds for an instance that is terminated already.
 */
export async function terminateWithoutShutdown(region: string, instanceId: string): Promise<void> {
  await client(region).send(new TerminateInstancesCommand({ InstanceIds: [instanceId], SkipOsShutdown: true }));
}

/**
 * Finds an instance in any region of the cluster. Returns null if it is in none.
 * @throws Error if no region has it and one of them did not answer
 */
export function findInstance(
  instanceId: string,
  searched: readonly string[] = regions(),
): Promise<{ readonly region: string; readonly instance: DescribedInstance } | null> {
  return findInRegions(searched, async (region) => {
    const instance = await describeInstance(region, instanceId);
    return instance && { region, instance };
  });
}

async function describeInstance(region: string, instanceId: string): Promise<DescribedInstance | null> {
  const described = await listInstances(region, { InstanceIds: [instanceId] }).catch((error: Error) => {
    if (error.name.startsWith('InvalidInstanceID')) return null;
    throw error;
  });
  const found = described?.find(({ InstanceId }) => InstanceId === instanceId);
  if (described === null) return null;
  // For an instance that does not exist, EC2 returns an error.
  if (found === undefined) throw new Error(`EC2 in ${region} does not return the state of ${instanceId}`);
  return {
    state: found.State?.Name ?? '',
    address: found.PrivateIpAddress ?? null,
    tags: Object.fromEntries((found.Tags ?? []).map(({ Key = '', Value = '' }) => [Key, Value])),
  };
}
