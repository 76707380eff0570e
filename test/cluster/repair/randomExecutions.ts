/** Random operators: they start executions, stop them at any moment, and resume, roll back or abandon them. */
import { paginateListExecutions, type SFNClient } from '@aws-sdk/client-sfn';
import { latestPatch } from '#model/versions/minors.ts';
import { listed } from '../../../tasks/aws/pages.ts';
import type { Random } from '../../simulation/machinery/random.ts';
import { type TestCluster, within } from '../support/cluster.ts';
import { runnerOf, starterOf, stop } from '../support/executions.ts';
import { lockOf } from '../support/record.ts';

const requests = {
  RollingUpgrade: [
    { to: latestPatch('3.6') },
    { to: latestPatch('3.6'), strategy: 'replace' },
    ...['resume', 'rollBack', 'abandon'].map((action) => ({ action })),
  ],
  RotateInstances: [{ reason: 'chance' }],
} as const;
type Machine = keyof typeof requests;
const machines = Object.keys(requests) as readonly Machine[];

/** Starts a state machine. It may refuse the request, since others run, or there is nothing to do. */
export async function startExecution(cluster: TestCluster, random: Random): Promise<string> {
  const machine = random.pick(machines);
  const input = random.pick<object>(requests[machine]);
  await starterOf(machine)(cluster, input);
  return `${machine} ${JSON.stringify(input)} started`;
}

export async function stopExecution(cluster: TestCluster, random: Random): Promise<string | null> {
  const running = await executionsOf(cluster);
  if (running.length === 0) return null;
  const { name, arn } = random.pick(running);
  await stop(cluster, arn);
  return `${name} stopped`;
}

interface Running {
  readonly name: Machine;
  readonly arn: string;
}

async function executionsOf({ states, outputs }: TestCluster): Promise<readonly Running[]> {
  const all = await Promise.all(machines.map((name) => runningOf(states, name, outputs[`${name}Arn`] ?? '')));
  return all.flat();
}

async function runningOf(states: SFNClient, name: Machine, stateMachineArn: string): Promise<readonly Running[]> {
  const pages = paginateListExecutions({ client: states }, { stateMachineArn, statusFilter: 'RUNNING' });
  const executions = await listed(pages, (page) => page.executions);
  return executions.map(({ executionArn: arn = '' }) => ({ name, arn }));
}

const longestMs = 1_800_000;

/**
 * Waits for all executions, then completes what was stopped or has failed, as an operator does.
 * @returns what it took
 * @throws Error if an operation can neither be resumed nor abandoned
 */
export async function concluded(cluster: TestCluster): Promise<readonly string[]> {
  const steps: string[] = [];
  for (;;) {
    await within(longestMs, 'all executions end', async () => (await executionsOf(cluster)).length === 0);
    const lock = await lockOf(cluster);
    if (lock?.holder === undefined) return steps;
    const machine = lock.purpose as Machine;
    const [first, last] =
      machine === 'RollingUpgrade' ? [{ action: 'resume' }, { action: 'abandon' }] : [requests.RotateInstances[0]];
    const run = runnerOf(starterOf(machine));
    const { status, cause } = await run(cluster, first);
    steps.push(`${machine} ${JSON.stringify(first)}: ${status} ${cause ?? ''}`);
    if (status === 'SUCCEEDED') continue;
    const ended = last === undefined ? null : await run(cluster, last);
    if (ended?.status !== 'SUCCEEDED') throw new Error(`${steps.join('; ')}; ${ended?.cause}`);
  }
}
