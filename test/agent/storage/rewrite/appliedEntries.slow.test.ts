/** A new cluster starts without the large requests that its database has applied, and has the same data. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { peerUrl } from '#model/dns/addresses.ts';
import { buildEtcdArguments } from '#model/process/arguments.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { logSize } from '#storage/dataDir.ts';
import { readAppliedIndexOrZero } from '#storage/rewrite/appliedEntries.ts';
import { prepareNewCluster } from '#storage/rewrite/newCluster.ts';
import { readLogState } from '#storage/wal/state.ts';
import { createEtcdClient } from '../../../../agent/clients/etcd/etcdClient.ts';
import { createEtcdMembership } from '../../../../agent/clients/etcd/etcdMembership.ts';
import { resolveEtcd } from '../../../../infra/local/etcd/resolve.ts';
import { read, write } from '../../../../infra/local/rehearse/kv.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { ladder, newest } from '../../../etcdVersions.ts';
import { newFolder } from '../../../folders.ts';
import { isAll } from '../../../inAll.ts';
import { ownAddress } from '../../../loopback.ts';

const withDatabase = ladder.filter((version) => getMinorFacts(version).dataApi === 'v3');
const versions = withDatabase.filter((version) => isAll || version === newest || version.startsWith('3.5.'));
/** With this release, the client of the tests uses the v2 API. */
const v2Client = '2.3.8';
const buildValue = (number: number) => String(number).padEnd(200_000, 'x');

const running = new Set<ChildProcess>();
afterEach(() => Promise.all([...running].map(kill)));

async function kill(etcd: ChildProcess): Promise<void> {
  running.delete(etcd);
  etcd.kill('SIGKILL');
  await once(etcd, 'exit');
}

const cases = versions.flatMap((version) => [
  { version, snapshotCount: 10_000, history: 'no raft snapshot' },
  { version, snapshotCount: 25, history: 'a raft snapshot' },
]);

test.each(cases)('etcd $version with $history', async ({ version, snapshotCount }) => {
  const folder = newFolder();
  const [first, second] = [ownAddress(1), ownAddress(2)];
  const hasV2 = getMinorFacts(version).v2ByDefault || getMinorFacts(version).enableV2;
  async function start(address: string, addresses: readonly string[]) {
    const spec = {
      name: address,
      version,
      dataDir: join(folder, address),
      address,
      members: addresses.map((name) => ({ name, peerUrl: peerUrl(name) })),
      clusterToken: 'test',
      clusterState: addresses.length === 1 ? 'new' : 'existing',
      tuning: { snapshotCount },
      v2Api: true,
    } as const;
    const etcd = spawn(await resolveEtcd(version), buildEtcdArguments(spec), { stdio: 'ignore' });
    running.add(etcd);
    await eventually('a read', () => read(address, version, 'any').then(() => true), 60_000);
    return etcd;
  }
  const readRevision = (address: string) => createEtcdClient({ address, version, timeoutMs: 10_000 }).revision();

  const old = await start(first, [first]);
  const numbers = Array.from({ length: hasV2 ? 20 : 40 }, (_, number) => number);
  const dataDir = join(folder, first);
  // The end of the log can be an entry that the database never holds: with the v2 API, etcd adds one twice a second.
  let beforeLastLarge = 0;
  for (const number of numbers) {
    if (hasV2) await write(first, v2Client, `old${number}`, String(number));
    beforeLastLarge = readLogState(dataDir)?.lastIndex ?? 0;
    await write(first, version, `k${number}`, buildValue(number));
  }
  await eventually('a commit of the database', async () => readAppliedIndexOrZero(dataDir) > beforeLastLarge);
  // The database commits every 100 ms, so it usually lacks this write.
  await write(first, version, 'last', 'yes');
  const revision = await readRevision(first);
  await kill(old);

  // etcd has preallocated its next file, which no backup has.
  for (const name of ['0.tmp', '1.tmp']) rmSync(join(dataDir, 'member/wal', name), { force: true });
  await prepareNewCluster({ dataDir, version, clusterId: 'c2', peerUrl: peerUrl(first) });
  expect(logSize(dataDir)).toBeLessThan(buildValue(0).length);
  await start(first, [first]);
  const membership = createEtcdMembership({ address: first, version, timeoutMs: 10_000 });
  await eventually('the addition', () => membership.add(peerUrl(second), false).then(() => true));
  await start(second, [first, second]);

  for (const address of [first, second]) {
    expect(await read(address, version, 'last')).toBe('yes');
    expect(await readRevision(address)).toBe(revision);
    for (const number of numbers) {
      expect(await read(address, version, `k${number}`)).toBe(buildValue(number));
      if (hasV2) expect(await read(address, v2Client, `old${number}`)).toBe(String(number));
    }
  }
});
