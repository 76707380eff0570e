/** AdoptCluster takes over a cluster of the STUPS appliance, while clients write through its DNS names. */
import { expect } from '@jest/globals';
import { write } from '../../../infra/local/rehearse/kv.ts';
import { startOldClients } from '../../../infra/local/rehearse/oldClients.ts';
import { isAll } from '../../inAll.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { adopt, adopted, besideOld, confirmed, oldInstances, oldNameAddresses, oldState } from '../support/adoption.ts';
import { expectAdvertised } from '../support/advertisedUrls.ts';
import { eventually, openTestCluster, succeeds } from '../support/cluster.ts';
import { testRestore } from '../support/executions.ts';

/** Takes minutes, so the sizes and releases are divided among several files. */
export async function expectAdoptedWithoutLoss(oldMembers: number, etcd: string): Promise<void> {
  const hasLimit = etcd === '3.4.15';
  const settings = hasLimit ? { maxRequestBytes: 3_000_000 } : {};
  const cluster = await openTestCluster(besideOld({ etcd, oldMembers, settings }));
  onTestFinished(cluster.close);
  const clients = await startOldClients(cluster.localAws, etcd, isAll ? 10 : 50);
  onTestFinished(() =>
    clients.stop().then(
      () => {},
      () => {},
    ),
  );
  await eventually('the instances have the release, and wait', async () =>
    (await cluster.members()).every(
      ({ status }) => status?.phase === 'awaitingAdoption' && status.reason.includes(etcd),
    ),
  );
  const before = await oldState(cluster);
  await succeeds(adopt(cluster, { dryRun: true }));
  expect(await oldState(cluster)).toEqual(before);

  // A client with a fixed address prevents the removal of the old members.
  const [{ address: fixed = '', instanceId = '' } = {}] = oldInstances(cluster);
  const timer = setInterval(() => write(fixed, etcd, 'fixed', 'address').catch(() => {}), 250);
  const waiting = await adopted(cluster, confirmed).finally(() => clearInterval(timer));
  expect(waiting).toMatchObject({ phase: 'serving', inUse: [expect.stringContaining(instanceId)] });
  expect(waiting.declined).toContain('Do not stop the old members');
  expect((await oldState(cluster)).members).toHaveLength(oldMembers + 3);
  // Clients already use the new members, so these need the limits of the settings from their first start.
  for (const { address, status } of hasLimit ? await cluster.members() : []) {
    await write(address, etcd, 'large', 'x'.repeat(2_000_000), 60_000);
    expect(status?.etcd.starts).toBe(1);
  }

  expect(await adopted(cluster, confirmed)).toMatchObject({ phase: 'finished', inUse: [] });
  const members = await cluster.members();
  await eventually('the old instances are terminated', async () => oldInstances(cluster).length === 0);
  const finished = await adopted(cluster, { action: 'finish' });
  expect([finished.phase, finished.declined]).toEqual(['finished', undefined]);
  expect(await oldState(cluster, members[0]?.address)).toMatchObject({
    members: members.map((one) => one.instanceId).sort(),
    keys: 0,
    desiredCapacity: 0,
    suspended: expect.arrayContaining(['Launch']),
  });
  await expectAdvertised(cluster, etcd, []);
  const addresses = members.map(({ address }) => address).sort();
  await eventually('the old name has the new members', async () => `${oldNameAddresses(cluster)}` === `${addresses}`);
  const { lost, acknowledged } = await clients.stop();
  expect(acknowledged.length).toBeGreaterThan(100);
  expect(lost).toEqual([]);
  await eventually('the archive can be restored', () => succeeds(testRestore(cluster, {})));
}
