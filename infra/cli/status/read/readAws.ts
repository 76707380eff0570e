/**
 * AWS data for `status`, of an AWS account or of the local cluster. Region, credentials and endpoint come from
 * the environment, as for any AWS tool.
 */
import { CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { paginateListExecutions, SFNClient } from '@aws-sdk/client-sfn';
import * as v from 'valibot';
import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import { clusterTag } from '../../../../agent/protocol.ts';
import { perRegion } from '../../../../tasks/aws/clients.ts';
import { readStart } from '../../../../tasks/aws/executions.ts';
import { listGroups } from '../../../../tasks/aws/group.ts';
import { listInstances } from '../../../../tasks/aws/instances.ts';
import { readItem } from '../../../../tasks/aws/items.ts';
import { listed } from '../../../../tasks/aws/pages.ts';
import { dryRun } from '../../../../tasks/input/machineInput.ts';
import { readAlarms } from '../../shared/alarms.ts';
import type { ExecutionFacts, GroupFacts, InstanceFacts, StatusFacts } from '../facts.ts';
import { unknownState } from '../problems/findProblems.ts';

const cloudWatchIn = perRegion((region) => new CloudWatchClient({ region }));

export interface RegionGroup extends Omit<GroupFacts, 'instances'> {
  readonly region: string;
  /** Number of zones in which it can launch. Absent if Auto Scaling does not answer. */
  readonly zones?: number;
  readonly instances: readonly GroupInstance[];
}

export type GroupInstance = Pick<InstanceFacts, 'instanceId' | 'zone' | 'lifecycleState' | 'isUnhealthy'>;

/** @throws Error if the group does not exist */
export async function groupFacts(region: string, name: string): Promise<RegionGroup> {
  const [group] = await listGroups(region, { AutoScalingGroupNames: [name] });
  if (group === undefined) throw new Error(`the Auto Scaling group ${name} does not exist in ${region}`);
  return {
    region,
    name,
    desired: group.DesiredCapacity ?? 0,
    zones: new Set(group.AvailabilityZones).size,
    instances: (group.Instances ?? []).map(
      ({ InstanceId = '', AvailabilityZone = '', LifecycleState = '', HealthStatus }) => ({
        instanceId: InstanceId,
        zone: AvailabilityZone,
        lifecycleState: LifecycleState,
        ...(HealthStatus?.toLowerCase() === 'unhealthy' && { isUnhealthy: true as const }),
      }),
    ),
    suspended: (group.SuspendedProcesses ?? []).map(({ ProcessName = '', SuspensionReason = '' }) => ({
      process: ProcessName,
      reason: SuspensionReason,
    })),
  };
}

/** Returns the running and stopped instances with the cluster's tag, which a detached one keeps. */
export async function taggedInstances(region: string, cluster: string): Promise<GroupInstance[]> {
  const Filters = [
    { Name: `tag:${clusterTag}`, Values: [cluster] },
    { Name: 'instance-state-name', Values: ['running', 'stopping', 'stopped'] },
  ];
  const instances = await listInstances(region, { Filters });
  return instances.map(({ InstanceId = '', Placement }) => ({
    instanceId: InstanceId,
    zone: Placement?.AvailabilityZone ?? '',
    lifecycleState: unknownState,
  }));
}

export function readSettings(TableName: string, cluster: string): Promise<ClusterSettings | null> {
  return readItem(new DynamoDBClient({}), TableName, cluster, 'settings');
}

/** Never throws: an operator's policy may lack the permission. */
export async function readAlarmsOn(
  cluster: string,
  regions: readonly string[],
): Promise<NonNullable<StatusFacts['alarms']>> {
  const unread: { region: string; reason: string }[] = [];
  const readIn = async (region: string) => {
    try {
      return await readAlarms(cloudWatchIn(region), cluster, 'ALARM');
    } catch (error) {
      unread.push({ region, reason: `cloudwatch:DescribeAlarms failed with ${(error as Error).name}` });
      return [];
    }
  };
  return { on: (await Promise.all(regions.map(readIn))).flat(), unread };
}

/** Returns the newest executions first. */
export async function lastExecutions(stateMachineArn: string, most: number): Promise<readonly ExecutionFacts[]> {
  const pages = paginateListExecutions({ client: new SFNClient({}) }, { stateMachineArn, maxResults: most });
  const executions = await listed(pages, (page) => page.executions, most).catch((error: Error) => {
    // A running deployment or its rollback can have deleted the machine.
    if (error.name === 'StateMachineDoesNotExist') return [];
    throw error;
  });
  return Promise.all(
    executions.map(async ({ executionArn = '', name = '', status = '', startDate, stopDate }) => ({
      machine: stateMachineArn.split(':').at(-1) ?? '',
      name,
      status,
      startedAt: startDate?.toISOString() ?? '',
      stoppedAt: stopDate?.toISOString() ?? null,
      ...((await asksForDryRun(executionArn)) && { isDryRun: true as const }),
    })),
  );
}

/** A list of executions lacks their inputs, and only the commands give a dry run a telling name. */
async function asksForDryRun(executionArn: string): Promise<boolean> {
  const start = await readStart(executionArn).catch(() => null);
  const parsed = v.safeParse(v.object({ dryRun }), start?.input);
  return parsed.success && parsed.output.dryRun;
}
