/** A member of a lost cluster becomes the only member of a new cluster, with all its data. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { peerUrl } from '#model/dns/addresses.ts';
import { buildEtcdArguments } from '#model/process/arguments.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { prepareNewCluster } from '#storage/rewrite/newCluster.ts';
import { readLogState } from '#storage/wal/state.ts';
import { createEtcdClient } from '../../../../agent/clients/etcd/etcdClient.ts';
import { createEtcdMembership } from '../../../../agent/clients/etcd/etcdMembership.ts';
import { resolveEtcd } from '../../../../infra/local/etcd/resolve.ts';
import { read, write } from '../../../../infra/local/rehearse/kv.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { newest, started } from '../../../etcdVersions.ts';
import { isAll } from '../../../inAll.ts';
import { ownAddress } from '../../../loopback.ts';

const others = ['2.0.5', '3.0.17', '3.4.15', latestPatch('3.5'), latestPatch('3.6')];
const versions = started('2.3.8', newest, ...(isAll ? others : []));

let folder: string;
const running = new Set<ChildProcess>();
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'new-cluster-'));
});
afterEach(async () => {
  await Promise.all([...running].map(kill));
  rmSync(folder, { recursive: true, force: true });
});

async function kill(etcd: ChildProcess): Promise<void> {
  running.delete(etcd);
  const ended = once(etcd, 'exit');
  etcd.kill('SIGKILL');
  await ended;
}

const names = ['a', 'b', 'c'];
const addressOf = (name: string) => ownAddress(1 + names.indexOf(name));
const newClusterId = 'abcdef0123456789';

async function start(
  name: string,
  version: string,
  address = addressOf(name),
  joined: readonly string[] = names,
): Promise<ChildProcess> {
  const spec = {
    name,
    version,
    dataDir: join(folder, name),
    address,
    members: joined.map((one) => ({ name: one, peerUrl: peerUrl(addressOf(one)) })),
    clusterToken: 'test',
    clusterState: joined.length === 2 ? 'existing' : 'new',
    tuning: { snapshotCount: 100 },
  } as const;
  const log = openSync(join(folder, `${name}.log`), 'a');
  const etcd = spawn(await resolveEtcd(version), buildEtcdArguments(spec), {
    stdio: ['ignore', log, log],
    cwd: folder,
  });
  closeSync(log);
  running.add(etcd);
  return etcd;
}

const isWritten = (...entry: Parameters<typeof write>) => write(...entry).then(() => true);

test.each(versions)('etcd %s', async (version) => {
  const members = await Promise.all(names.map((name) => start(name, version)));
  const [survivor = ''] = names;
  await eventually('a first write', () => isWritten(addressOf(survivor), version, 'k0', 'v0'), 60_000);
  for (let n = 1; n < 350; n++) await write(addressOf(survivor), version, `k${n}`, `v${n}`);
  const old = await createEtcdClient({ address: addressOf(survivor), version, timeoutMs: 5_000 }).members();
  await Promise.all(members.map(kill));

  const dataDir = join(folder, survivor);
  const held = readLogState(dataDir);
  expect(held?.clusterId).toBe(old.clusterId);
  // Uses another address, as after a copy to another instance.
  const address = ownAddress(9);
  const wanted = { dataDir, version, clusterId: newClusterId, peerUrl: peerUrl(address) };
  const state = await prepareNewCluster(wanted);
  expect(state).toMatchObject({ clusterId: newClusterId, memberId: held?.memberId });
  // Two members are removed and one peer URL is changed.
  expect(state.lastIndex).toBe((held?.lastIndex ?? 0) + 3);
  expect(state.commit).toBe(state.lastIndex);
  expect(await prepareNewCluster(wanted)).toEqual(state);
  expect(readdirSync(join(dataDir, 'member/wal')).filter((name) => name.endsWith('.wal'))).toHaveLength(1);

  const etcd = await start(survivor, version, address);
  await eventually('a write in the new cluster', () => isWritten(address, version, 'new', 'yes'), 60_000).catch(
    (error) => {
      throw new Error(`${error}\n${readFileSync(join(folder, `${survivor}.log`), 'utf8').slice(-3_000)}`);
    },
  );
  for (let n = 0; n < 350; n++) expect(await read(address, version, `k${n}`)).toBe(`v${n}`);
  const client = createEtcdClient({ address, version, timeoutMs: 5_000 });
  const { clusterId, members: list } = await client.members();
  expect(clusterId).toBe(newClusterId);
  expect(list).toMatchObject([{ id: held?.memberId, name: survivor, peerUrls: [peerUrl(address)], isLearner: false }]);
  await kill(etcd);
  await start(survivor, version, address);
  expect(await eventually('the same after a restart', () => read(address, version, 'new'), 60_000)).toBe('yes');
});

test('a learner with all entries continues as a voter', async () => {
  const version = latestPatch('3.5');
  const [voter = '', learner = ''] = names;
  const first = await start(voter, version, addressOf(voter), [voter]);
  await eventually('a first write', () => isWritten(addressOf(voter), version, 'k0', 'v0'), 60_000);
  for (let n = 1; n < 250; n++) await write(addressOf(voter), version, `k${n}`, `v${n}`);
  await createEtcdMembership({ address: addressOf(voter), version, timeoutMs: 10_000 }).add(
    peerUrl(addressOf(learner)),
    true,
  );
  const second = await start(learner, version, addressOf(learner), [voter, learner]);
  const dataDir = join(folder, learner);
  const reached = () => readLogState(dataDir)?.lastIndex ?? 0;
  await eventually(
    'all entries',
    async () => reached() > 250 && reached() === readLogState(join(folder, voter))?.lastIndex,
    60_000,
  );
  await Promise.all([first, second].map(kill));

  await prepareNewCluster({ dataDir, version, clusterId: newClusterId, peerUrl: peerUrl(addressOf(learner)) });
  await start(learner, version, addressOf(learner), [voter, learner]);
  await eventually('a write in the new cluster', () => isWritten(addressOf(learner), version, 'new', 'yes'), 60_000);
  for (let n = 0; n < 250; n++) expect(await read(addressOf(learner), version, `k${n}`)).toBe(`v${n}`);
  const { members } = await createEtcdClient({ address: addressOf(learner), version, timeoutMs: 5_000 }).members();
  expect(members).toMatchObject([{ isLearner: false }]);
});
