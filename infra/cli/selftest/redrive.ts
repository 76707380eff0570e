/** Halts an upgrade and redrives it. That rests on a belief: a redriven state evaluates its parameters again. */
import { randomUUID } from 'node:crypto';
import { DescribeExecutionCommand, RedriveExecutionCommand } from '@aws-sdk/client-sfn';
import type { FaultName } from '#model/reports/faults.ts';
import { awaitEnd, awaitSuccess, type Cluster, start, states } from './cluster.ts';
import { readAwsTime } from './keys.ts';
import { until } from './progress.ts';

/** An upgrade refuses a time that has passed, so this one has to outlast the cold start of its first task. */
const limitSeconds = 20;

/** @throws Error if the upgrade does not halt, or does not succeed after its redrive */
export async function upgradeWithRedrive(cluster: Cluster, to: string): Promise<void> {
  // The pause makes this time end before the second member's turn at the latest.
  const limit = new Date((await readAwsTime(cluster)).getTime() + limitSeconds * 1_000);
  const input = { to, until: limit, pauseBetweenMembersSeconds: limitSeconds };
  const executionArn = await start(cluster, 'RollingUpgrade', input);
  const { status, error, cause } = await awaitEnd(cluster, executionArn);
  if (error !== ('TimeIsUp' satisfies FaultName))
    throw new Error(`the execution ${executionArn} had to halt, but ended with ${error ?? status}: ${cause ?? ''}`);
  cluster.say('The upgrade has halted as planned, and is redriven');
  // With a token, a request that the SDK repeats starts no second redrive.
  await states.send(new RedriveExecutionCommand({ executionArn, clientToken: randomUUID() }));
  // DescribeExecution is eventually consistent, and can still show the halt.
  await until(cluster, 5, async () => {
    const { redriveCount = 0 } = await states.send(new DescribeExecutionCommand({ executionArn }));
    return redriveCount > 0 ? null : 'Step Functions does not show the redrive';
  });
  await awaitSuccess(cluster, executionArn);
}
