import { readFileSync } from 'node:fs';
import { type TestCluster, within } from './cluster.ts';
import { itemOf } from './record.ts';

const readsList = (pid?: number | null): boolean =>
  pid != null && readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('--client-crl-file');

/**
 * Waits until each member of 2.0 has restarted for the list of revoked certificates, and clients get all of them again.
 * @param paused the id of an instance that stays on 2.0
 */
export async function awaitRestartsForList(cluster: TestCluster, paused?: string): Promise<void> {
  await within(600_000, 'every member has restarted', async () =>
    (await cluster.members()).every(({ instanceId, status }) => instanceId === paused || readsList(status?.etcd.pid)),
  );
  await within(120_000, 'the last restart has ended', async () => {
    const members = await cluster.members();
    return (
      members.every(({ status }) => status?.health.verdict === 'healthy') &&
      !(await itemOf(cluster, 'membership'))?.drains
    );
  });
}
