/** The largest request that the settings allow, in the code that reads etcd's log and its keys. */
import { expect, test } from '@jest/globals';
import { largestRequestBytes } from '#model/process/flags.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { readLogState } from '#storage/wal/state.ts';
import { createLogTail } from '#storage/wal/tail.ts';
import { createEtcdClient } from '../../../../agent/clients/etcd/etcdClient.ts';
import { keysOf, putKey, type StoredKey } from '../../../../agent/clients/etcd/etcdKeys.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { started } from '../../../etcdVersions.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { ownAddress } from '../../../loopback.ts';
import { startEtcd } from '../../etcdServer.ts';

async function withValues(version: string, count: number, bytes: number) {
  const place = { address: ownAddress(1), version };
  const server = await startEtcd(version, place.address, undefined, [`--max-request-bytes=${largestRequestBytes}`]);
  onTestFinished(server.stop);
  await eventually('a write', () => putKey(place, { key: btoa('first') }).then(() => true));
  const value = Buffer.alloc(bytes).toString('base64');
  for (let index = 0; index < count; index++) await putKey(place, { key: btoa(`big/${index}`), value });
  await putKey(place, { key: btoa('last') });
  return { place, server };
}

test('a value of zeros is not taken for the end of the log, and reaches the archive', async () => {
  const bytes = largestRequestBytes - 100;
  const { place, server } = await withValues(latestPatch('3.5'), 1, bytes);
  const index = (await createEtcdClient({ ...place, timeoutMs: 60_000 }).raftIndex()) ?? 0;
  expect(readLogState(server.dataDir, false)?.lastIndex).toBeGreaterThanOrEqual(index);
  const tail = createLogTail(server.dataDir, 1);
  const sizes: number[] = [];
  while (tail.next <= index) sizes.push(...(await tail.read(index)).map(({ data }) => data.length));
  expect(sizes.filter((size) => size > bytes)).toHaveLength(1);
});

// The gateway of this release returns at most 4 MiB.
test.each(started('3.4.15'))('keys that do not fit in one response of etcd %s are read in several', async (version) => {
  const { place } = await withValues(version, 5, 1_500_000);
  const keys: StoredKey[] = [];
  for await (const some of keysOf(place, { prefix: 'big/' })) keys.push(...some);
  expect(keys.map(({ key, value }) => [atob(key), value?.length])).toEqual(
    [0, 1, 2, 3, 4].map((index) => [`big/${index}`, 2_000_000]),
  );
});
