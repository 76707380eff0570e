/** Measures how long the load balancer keeps using a member that has deregistered itself. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DescribeTargetHealthCommand, ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import { readItem } from '../../../tasks/aws/record.ts';
import { patient } from './account.ts';
import type { Cluster } from './cluster.ts';

const pollMs = 2_000;

/** Runs an operation that stops members, and watches the targets meanwhile if the cluster has a load balancer. */
export async function watchingDrains(cluster: Cluster, operation: () => Promise<unknown>): Promise<void> {
  const TargetGroupArn = (await readItem('settings'))?.loadBalancer?.targetGroupArn;
  let hasEnded = false;
  const watched =
    TargetGroupArn &&
    measureDrains(cluster, TargetGroupArn, () => hasEnded).catch(({ message }: Error) =>
      cluster.say(`The drains are not measured: ${message}`),
    );
  try {
    await operation();
  } finally {
    hasEnded = true;
    await watched;
  }
}

async function measureDrains(cluster: Cluster, TargetGroupArn: string, hasEnded: () => boolean): Promise<void> {
  const client = new ElasticLoadBalancingV2Client(patient);
  const drainingSinceMs = new Map<string, number>();
  for (; !hasEnded(); await sleep(pollMs)) {
    const { TargetHealthDescriptions = [] } = await client.send(new DescribeTargetHealthCommand({ TargetGroupArn }));
    const draining = TargetHealthDescriptions.flatMap(({ Target, TargetHealth }) =>
      TargetHealth?.State?.endsWith('draining') ? (Target?.Id ?? []) : [],
    );
    for (const target of draining) if (!drainingSinceMs.has(target)) drainingSinceMs.set(target, performance.now());
    for (const [target, sinceMs] of drainingSinceMs)
      if (!draining.includes(target)) {
        cluster.measure('drain', performance.now() - sinceMs);
        drainingSinceMs.delete(target);
      }
  }
}
