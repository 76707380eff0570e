/** On AWS, the bucket does not share the members' disk, so a backup's writes must not count as latency. */
import { mkdtempDisposableSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createdCluster, type TestCluster } from '../cluster/support/cluster.ts';

/** Runs the work with a cluster whose local S3 keeps its objects in memory. */
export async function withBucketInMemory(
  options: Parameters<typeof createdCluster>[0],
  work: (cluster: TestCluster) => Promise<void>,
): Promise<void> {
  using objects = mkdtempDisposableSync('/dev/shm/etcd-appliance-objects-');
  const cluster = await createdCluster({
    ...options,
    opened({ context }) {
      rmSync(join(context.folder, 's3'), { recursive: true });
      symlinkSync(objects.path, join(context.folder, 's3'));
    },
  });
  await work(cluster).finally(cluster.close);
}
