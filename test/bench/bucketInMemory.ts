/** On AWS, the bucket does not share the members' disk, so a backup's writes must not count as latency. */
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createdCluster, type TestCluster } from '../cluster/support/cluster.ts';

/** Runs the work with a cluster whose local S3 keeps its objects in memory. */
export async function withBucketInMemory(
  options: Parameters<typeof createdCluster>[0],
  work: (cluster: TestCluster) => Promise<void>,
): Promise<void> {
  const objects = mkdtempSync('/dev/shm/etcd-appliance-objects-');
  try {
    const cluster = await createdCluster({
      ...options,
      opened({ context }) {
        rmSync(join(context.folder, 's3'), { recursive: true });
        symlinkSync(objects, join(context.folder, 's3'));
      },
    });
    await work(cluster).finally(cluster.close);
  } finally {
    rmSync(objects, { recursive: true });
  }
}
