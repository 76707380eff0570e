/** A real etcd whose listing of the v2 store is longer than any other response that the agent reads. */
import { expect, test } from '@jest/globals';
import { listV2Keys } from '#storage/snap/v2Store.ts';
import { createEtcdClient } from '../../../agent/clients/etcd/etcdClient.ts';
import { deleteV2Keys } from '../../../agent/commands/v2Store.ts';
import { etcdOverHttp } from '../../../agent/duties/runtime/view/etcdAccess.ts';
import { hasV2Keys } from '../../../agent/restore/raiseRevisions.ts';
import { runAlone } from '../../../agent/restore/runAlone.ts';
import { resolveEtcd } from '../../../infra/local/etcd/resolve.ts';
import { newFolder } from '../../folders.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { waitFor } from '../../jest/time.ts';
import { ownAddress } from '../../loopback.ts';
import { partly } from '../../partly.ts';
import { memberName, startEtcd } from '../etcdServer.ts';
import { fillV2Store, readV2Store } from '../v2Keys.ts';
import { contextWith } from './fakeMember.ts';

const address = ownAddress(1);

async function startFilled(version: string, flags: readonly string[] = []) {
  const server = await startEtcd(version, address, newFolder(), flags);
  onTestFinished(server.stop);
  const client = createEtcdClient({ address, version, timeoutMs: 30_000 });
  await waitFor(() => client.linearizableRead(), { timeout: 60_000, interval: 100 });
  await fillV2Store(address, 3_000, 2_000);
  return { ...server, client };
}

test('the data of etcd 2.3.8 is surveyed and restored', async () => {
  const { client, dataDir, kill } = await startFilled('2.3.8');
  expect(await listV2Keys(client, dataDir)).toContainEqual(expect.stringMatching(/^\/key-\d+$/));
  await kill();
  const member = { name: memberName, version: '2.3.8', dataDir };
  expect(await runAlone(await resolveEtcd('2.3.8'), member, 30_000, (alone) => hasV2Keys(alone, dataDir))).toBe(true);
});

test('a new member of etcd 3.4 learns of the v2 API, and an upgrade deletes all keys', async () => {
  await startFilled('3.4.15', ['--enable-v2']);
  expect(await etcdOverHttp.servesV2(partly({ address, version: '3.4.15' }))).toBe(true);
  await deleteV2Keys(contextWith({ address, record: { audit: async () => {} } }));
  expect((await readV2Store(address)).size).toBe(0);
});
