import { type TestCluster, within } from './cluster.ts';
import { itemOf } from './record.ts';
import { startedSince } from './upgrade.ts';

/** Waits until each member of 2.0 has restarted for the list of revoked certificates, and clients get all of them again. */
export async function awaitRestartsForList(cluster: TestCluster, before: ReadonlyMap<string, number>): Promise<void> {
  await within(600_000, 'every member has restarted', async () => !(await startedSince(cluster, before)).includes(0));
  await within(120_000, 'the last restart has ended', async () => {
    const members = await cluster.members();
    return (
      members.every(({ status }) => status?.health.verdict === 'healthy') &&
      !(await itemOf(cluster, 'membership'))?.drains
    );
  });
}
