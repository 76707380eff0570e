/** Starts ClusterBootstrap, or follows the execution that the deployment started. */

import { once } from 'node:events';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { paginateListExecutions, SFNClient, StartExecutionCommand } from '@aws-sdk/client-sfn';
import { clientUrl } from '#model/dns/addresses.ts';
import type { TransportMode } from '#model/record/start.ts';
import { Fault, formatFault } from '#model/reports/faults.ts';
import { clusterTransport } from '#model/security/transport.ts';
import { readItemOf } from '../../../tasks/aws/items.ts';
import { listed } from '../../../tasks/aws/pages.ts';
import { followExecution } from '../../cli/executions/follow.ts';
import { describeEnd } from '../../cli/operations/failure.ts';
import { type Outputs, output } from '../../cli/shared/outputs.ts';
import type { LocalAws } from '../aws/localAws.ts';
import { listLocalWays } from './localWays.ts';

export interface Bootstrapped {
  readonly transport: TransportMode;
  readonly members: readonly { readonly name: string; readonly clientUrl: string }[];
}

/**
 * Follows the newest execution while it runs, or starts one.
 * @throws Error with the error, the cause and the ways out of a failed execution
 */
export async function bootstrapCluster(
  localAws: LocalAws,
  outputs: Outputs,
  print: (...words: string[]) => void,
): Promise<Bootstrapped> {
  const { endpoint, credentials } = localAws;
  const states = new SFNClient({ endpoint, credentials, region: localAws.context.region });
  const stateMachineArn = output(outputs, 'ClusterBootstrapArn');
  const cluster = output(outputs, 'ClusterName');
  const follow = (executionArn: string) => followExecution(states, executionArn, print, () => nextChange(localAws));
  const running = await runningExecution(states, stateMachineArn);
  const ended = await follow(running ?? (await startExecution(states, stateMachineArn, cluster)));
  states.destroy();
  if (ended.status !== 'SUCCEEDED') {
    const why = [ended.error, formatFault({ text: describeEnd(ended), code: ended.code })].filter(Boolean).join(': ');
    const ways = listLocalWays(localAws, ended.ways, { name: 'bootstrap', input: {} });
    throw new Error([`ClusterBootstrap ended with ${ended.status}: ${why}`, ...ways].join('\n'));
  }
  return readMembers(localAws, outputs);
}

/** Returns the members of a cluster that was created, and the transport that their clients must use. */
export async function readMembers(localAws: LocalAws, outputs: Outputs): Promise<Bootstrapped> {
  const [bootstrap, record] = await Promise.all([
    readLocalItem(localAws, outputs, 'bootstrap'),
    readLocalItem(localAws, outputs, 'transport'),
  ]);
  if (bootstrap === null)
    throw new Fault('RecordConflict', `cluster ${output(outputs, 'ClusterName')} has no bootstrap record`);
  const transport = clusterTransport(bootstrap, record).settled;
  return { transport, members: await membersOf(localAws, transport) };
}

export function readLocalItem<Name extends 'bootstrap' | 'transport' | 'adoption'>(
  { endpoint, credentials, context }: LocalAws,
  outputs: Outputs,
  name: Name,
) {
  const table = new DynamoDBClient({ endpoint, credentials, region: context.region });
  return readItemOf(table, output(outputs, 'TableName'), output(outputs, 'ClusterName'), name).finally(() =>
    table.destroy(),
  );
}

async function runningExecution(states: SFNClient, stateMachineArn: string): Promise<string | undefined> {
  const pages = paginateListExecutions({ client: states }, { stateMachineArn, statusFilter: 'RUNNING' });
  const [running] = await listed(pages, (page) => page.executions, 1);
  return running?.executionArn;
}

async function startExecution(states: SFNClient, stateMachineArn: string, cluster: string): Promise<string> {
  const input = JSON.stringify({ cluster });
  const { executionArn } = await states.send(new StartExecutionCommand({ stateMachineArn, input }));
  if (executionArn === undefined) throw new Error('StartExecution returned no execution ARN');
  return executionArn;
}

/** Waits for the next change of an execution, at most half a second: a change may occur between two reads. */
async function nextChange(localAws: LocalAws): Promise<void> {
  await once(localAws.context.events, 'change', { signal: AbortSignal.timeout(500) }).catch(() => undefined);
}

/** Returns the current members. The bootstrap record only has the first ones. */
async function membersOf(localAws: LocalAws, transport: TransportMode): Promise<Bootstrapped['members']> {
  const instances = (await Promise.all(localAws.regions().map((region) => region.instances()))).flat();
  const running = instances.filter(({ state }) => state === 'running');
  return running.map(({ instanceId, address }) => ({
    name: instanceId,
    clientUrl: clientUrl(address, transport === 'tls'),
  }));
}
