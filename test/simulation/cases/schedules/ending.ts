/** What must hold once the faults have ended, and the operation is complete. */
import { ListExecutionsCommand, paginateListStateMachines } from '@aws-sdk/client-sfn';
import { regionOfZone } from '#model/rules/regions.ts';
import { listed } from '../../../../tasks/aws/pages.ts';
import { checkLastingNames, resolved } from '../../../cluster/support/dns.ts';
import { describeGroup } from '../../../cluster/support/group.ts';
import { itemsOf } from '../../../cluster/support/record.ts';
import { epochMs } from '../../machinery/timeline.ts';
import type { Client } from './client.ts';
import { hostsOf, type Scene } from './scene.ts';
import { converged, until } from './waits.ts';

/**
 * @param before the record before the operation, as JSON; null if there was none
 * @throws Error if members, groups and DNS do not agree in time, or if the cluster lacks an acknowledged write
 */
export async function checkEnd(scene: Scene, client: Client, before: string | null): Promise<void> {
  client.stop();
  await until(async () => groupProblem(scene) ?? (await dnsProblem(scene)));
  await until(() => hookProblem(scene), 120_000);
  const lost = client.lostInCluster();
  if (lost !== null) throw new Error(lost);
  await narrateEnd(scene, before);
}

/** The groups have their settings back. */
function groupProblem(scene: Scene): string | null {
  const groups = scene.cluster.localAws.regions().flatMap((region) => {
    const { instanceId = '' } = hostsOf(scene).find((host) => host.region === region) ?? {};
    return region.services.autoscaling.group(region.services.autoscaling.groupOf(instanceId) ?? '') ?? [];
  });
  const suspended = groups.flatMap(({ suspendedProcesses = [] }) => suspendedProcesses);
  if (suspended.length > 0) return `processes of the group are suspended: ${JSON.stringify(suspended)}`;
  const desired = groups.reduce((sum, { desiredCapacity }) => sum + desiredCapacity, 0);
  return desired === scene.size ? null : `the desired capacity is ${desired}`;
}

/** The group of the home region lists only the members: no lifecycle hook waits for its timeout. */
async function hookProblem({ cluster }: Scene): Promise<string | null> {
  const { Instances = [] } = await describeGroup(cluster);
  const waiting = Instances.find(({ LifecycleState }) => LifecycleState !== 'InService');
  return waiting === undefined ? null : `${waiting.InstanceId} is ${waiting.LifecycleState}`;
}

/** DNS has exactly the members. */
async function dnsProblem(scene: Scene): Promise<string | null> {
  const members = await converged(scene);
  const names = members.map(({ instanceId }) => instanceId).sort();
  const found = await resolved(scene.cluster, members[0]?.transport === 'tls').catch(() => null);
  const agrees = [found?.server, found?.client].every((listed) => listed?.join() === names.join());
  if (!agrees) return `DNS has ${JSON.stringify(found)}, but the members are ${names}`;
  const near = members.filter(({ zone }) => zone.startsWith(scene.cluster.localAws.context.region));
  const isInThreeRegions = new Set(members.map(({ zone }) => regionOfZone(zone))).size === 3;
  const far = isInThreeRegions ? members.filter((member) => !near.includes(member)) : [];
  return checkLastingNames(
    scene.cluster,
    near.map(({ address }) => address),
    far.map(({ address }) => address),
  ).then(
    () => null,
    (error: Error) => error.message,
  );
}

/** Adds the changes of the record and the agents' problems to the trace. Throws if an item has a wrong time. */
async function narrateEnd({ cluster, watch }: Scene, before: string | null): Promise<void> {
  for (const found of (await itemsOf(cluster, '')).filter((one) => !before?.includes(JSON.stringify(one)))) {
    const { item, cluster: _, ...fields } = found;
    const atMs = Date.parse(String(fields.at));
    // The clock of an instance can be wrong by hours.
    if (atMs < epochMs - 60_000 || atMs > Date.now() + 60_000)
      throw new Error(`the item ${item} has the time ${fields.at}`);
    if (String(item).startsWith('audit#')) watch.say('AUDIT', `${fields.what}: ${fields.why}`);
    else watch.say('RECORD', String(item), fields);
  }
  for (const { instanceId, status } of await cluster.members())
    for (const { text } of status?.problems ?? []) watch.say(instanceId, `reports: ${text}`);
}

/** Adds the state machines with a successful execution to the trace, also those that only other machines start. */
export async function narrateMachines({ cluster: { states }, watch }: Scene): Promise<void> {
  const machines = await listed(paginateListStateMachines({ client: states }, {}), (page) => page.stateMachines);
  const succeeded: string[] = [];
  for (const { name = '', stateMachineArn } of machines) {
    const command = new ListExecutionsCommand({ stateMachineArn, statusFilter: 'SUCCEEDED' });
    const { executions = [] } = await states.send(command);
    if (executions.length > 0) succeeded.push(name.split('-').at(-1) ?? '');
  }
  watch.say('END', `have succeeded: ${succeeded.sort().join(', ')}`);
}
