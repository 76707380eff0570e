/** A restore revokes thousands of leases with a few commits, and deletes exactly their keys. With real etcd. */
import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { expect, test } from '@jest/globals';
import { clientUrl, peerUrl } from '#model/dns/addresses.ts';
import type { StoredData } from '#model/record/dormant.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { isOlderMinor } from '#model/versions/versions.ts';
import { getDatabasePath } from '#storage/bbolt/database.ts';
import { archiveMember } from '#storage/dataArchive.ts';
import { readLeases } from '#storage/schema/leases.ts';
import { callGateway } from '../../../../agent/clients/etcd/etcdCall.ts';
import { parseMetric } from '../../../../agent/clients/etcd/etcdMetrics.ts';
import { exchange } from '../../../../agent/clients/http.ts';
import { runProgram } from '../../../../agent/host/program.ts';
import { resolveEtcdutl } from '../../../../infra/local/etcd/resolve.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { newest, started } from '../../../etcdVersions.ts';
import { newFolder } from '../../../folders.ts';
import { isAll } from '../../../inAll.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { ownAddress } from '../../../loopback.ts';
import { seeded } from '../../../simulation/machinery/random.ts';
import { memberName, startEtcd } from '../../etcdServer.ts';
import { createLeaseClient, type LeaseClient, sendForEach } from '../../leaseClient.ts';
import { restored } from './restoredBackup.ts';

const [shortTtl, longTtl] = [1_800, 86_400];
const revokesLeases = { stateAt: new Date(Date.now() - 3_600_000).toISOString() };
const raised = { raisesRevisionsTo: 1_000_000_000_000 };

async function start(version: string, folder: string, flags: readonly string[] = [], address = ownAddress(1)) {
  const noSync = isOlderMinor(version, '3.5.0') ? [] : ['--unsafe-no-fsync'];
  const server = await startEtcd(version, address, folder, [...noSync, ...flags]);
  onTestFinished(() => server.kill());
  const client = createLeaseClient(address);
  const awaitWrite = () => eventually('a write', () => client.put('probe', Buffer.alloc(0), 0n), 60_000);
  return { ...server, client, awaitWrite };
}

interface Data {
  readonly ttls: ReadonlyMap<bigint, number>;
  /** The lease of each key; 0: none. */
  readonly keys: ReadonlyMap<string, bigint>;
}

/** Writes leases with ids of every length, and keys that change their lease, lose it, or are deleted. */
async function fill(client: LeaseClient, version: string, count: number): Promise<Data> {
  const random = seeded(count);
  // With 48, ids are negative. etcd 3.4.15 forgets such leases when it restarts (lease/lessor.go: initAndRecover).
  const shifts = [0, 7, 20, 33, 47, ...(isOlderMinor(version, '3.5.0') ? [] : [48])];
  const ttls = new Map<bigint, number>();
  while (ttls.size < count) {
    const id = BigInt(1 + random.below(2 ** 16 - 1)) << BigInt(random.pick(shifts));
    ttls.set(id, random.pick([shortTtl, longTtl]));
  }
  const ids = [...ttls.keys()];
  await sendForEach([...ttls], ([id, ttl]) => client.grant(id, ttl));
  const keys = new Map<string, bigint>();
  function put(key: string, lease: bigint): Promise<unknown> {
    keys.set(key, lease);
    // Some values need several pages, and all end like a lease.
    return client.put(key, Buffer.alloc(random.pick([0, 2, 2, 2, 2, 2, 300, 5_000]), '3007', 'hex'), lease);
  }
  const names = ids.map((_, number) => `/key/${number}`);
  await sendForEach(names, (name) => put(name, random.pick(ids)));
  const crowded = ids.slice(0, 6);
  await sendForEach(names.slice(0, count / 4), (name) => put(`${name}/more`, random.pick(crowded)));
  await sendForEach(names.slice(0, count / 4), (name) => put(name, random.pick([0n, random.pick(ids)])));
  await sendForEach(names.slice(-100), (name) => Promise.resolve(keys.delete(name)).then(() => client.remove(name)));
  return { ttls, keys };
}

async function restoreFilled(version: string, count: number, about: Partial<StoredData>) {
  const source = await start(version, newFolder());
  await source.awaitWrite();
  const data = await fill(source.client, version, count);
  // Before 3.5, etcd repeats the grants after its last key when it starts.
  const late = [2n ** 40n + 1n, 2n ** 40n + 3n];
  for (const id of late) await source.client.grant(id, shortTtl);
  // Before 3.4.21, a single member answers before it has stored the entry (etcd issue 14370). This is one more entry.
  await source.client.revoke(2n ** 40n + 5n).catch(() => {});
  await source.kill();
  const backup = join(newFolder(), 'backup');
  await pipeline(archiveMember(source.dataDir), createWriteStream(backup));
  const { folder, problems } = await restored(version, backup, { revokesLeases, ...about });
  expect(problems).toEqual([]);
  const isKept = (lease: bigint) => lease === 0n || (about.revokesLeases !== 'all' && data.ttls.get(lease) === longTtl);
  const keys = new Map([...data.keys].filter(([, lease]) => isKept(lease)));
  return { folder, keys, leases: new Set([...data.ttls.keys()].filter(isKept)) };
}

const readFirstKeys = ({ client }: { client: LeaseClient }) => eventually('a read', () => client.readKeys(), 60_000);
const readLeaseIds = (dataDir: string) => new Set(readLeases(getDatabasePath(dataDir)).map(({ id }) => id));
/** Comparing large collections is slow in jest. */
const listSorted = (items: Iterable<unknown>) => [...items].map(String).sort().join('\n');

type Case = readonly [version: string, leases: number, about: Partial<StoredData>];
const passed = { passesRevisions: 10 };
const others: readonly Case[] = [
  ...['3.0.17', '3.1.20', '3.2.32', '3.3.27', '3.4.15'].map((version): Case => [version, 2_000, passed]),
  ['3.4.15', 2_000, raised],
  [latestPatch('3.6'), 2_000, raised],
  // The remaining leases need a tree of three levels.
  [newest, 50_000, raised],
];
const cases: readonly Case[] = [
  ['3.4.15', 1_000, {}],
  [latestPatch('3.5'), 1_000, { ...raised, revokesLeases: 'all' }],
  [newest, 2_000, raised],
  ...(isAll ? others : []),
];

test.each(cases.filter(([version]) => started(version).length > 0))(
  'etcd %s with %i leases, restored with %j',
  async (version, count, about) => {
    const { folder, keys, leases } = await restoreFilled(version, count, about);
    const first = await start(version, folder);
    expect(listSorted(await readFirstKeys(first))).toBe(listSorted(keys));
    const metrics = await exchange({ method: 'GET', url: `${clientUrl(first.address)}/metrics`, timeoutMs: 30_000 });
    expect(parseMetric(metrics, 'etcd_disk_backend_commit_duration_seconds_count')).toBeLessThan(count / 10);
    await first.awaitWrite();
    await eventually('the leases are written', async () => readLeaseIds(first.dataDir).size <= leases.size);
    expect(listSorted(readLeaseIds(first.dataDir))).toBe(listSorted(leases));

    // The kept leases still own their keys, and bbolt accepts the pages, also after it has changed them.
    await sendForEach([...leases], first.client.revoke);
    expect(listSorted(await first.client.readKeys())).toBe(listSorted([...keys].filter(([, lease]) => lease === 0n)));
    await first.kill();
    await runProgram(await resolveEtcdutl(newest), ['snapshot', 'status', getDatabasePath(first.dataDir)]);
  },
  600_000,
);

test('a member that joins gets the same keys and leases', async () => {
  const { folder, keys, leases } = await restoreFilled(newest, 1_000, {});
  const first = await start(newest, folder);
  const [one, other] = [peerUrl(first.address), peerUrl(ownAddress(2))];
  const add = { address: first.address, version: newest, path: '/cluster/member/add', timeoutMs: 30_000 };
  await eventually('a member', async () => (await callGateway({ ...add, body: { peerURLs: [other] } })).status === 200);
  const flags = ['--name=second', `--initial-cluster=${memberName}=${one},second=${other}`];
  const second = await start(newest, newFolder(), [...flags, '--initial-cluster-state=existing'], ownAddress(2));
  await second.awaitWrite();
  expect(listSorted(await second.client.readKeys())).toBe(listSorted(keys));
  expect(listSorted(readLeaseIds(second.dataDir))).toBe(listSorted(leases));
});
