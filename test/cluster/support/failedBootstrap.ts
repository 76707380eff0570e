import { expect } from 'expect';
import { openTestCluster, type TestCluster, type TestClusterOptions, within } from './cluster.ts';
import { beforeState, brokenTask } from './lambdas.ts';

/** Returns a cluster whose first ClusterBootstrap has failed at a state, and whose members serve all the same. */
export async function failBootstrap(options: TestClusterOptions, state: string): Promise<TestCluster> {
  const cluster = await openTestCluster({
    ...options,
    opened: (localAws) => void beforeState(localAws, state, () => brokenTask),
  });
  try {
    expect(await cluster.ended(cluster.firstExecution)).toMatchObject({ status: 'FAILED' });
    await within(120_000, 'members that serve', async () =>
      (await cluster.members()).every(({ status }) => status?.answersReads),
    );
    return cluster;
  } catch (error) {
    await cluster.close();
    throw error;
  }
}
