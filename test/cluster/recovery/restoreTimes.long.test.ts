/** Restores to random times with real etcd, after moves of the leadership, restarts, and slow and failing uploads. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { createEtcdMembership } from '../../../agent/clients/etcd/etcdMembership.ts';
import { write } from '../../../infra/local/rehearse/kv.ts';
import { expectLabelled } from '../../jest/expectations.ts';
import { seeded } from '../../simulation/machinery/random.ts';
import { archived, etcd, partDeleted, restoredKeys } from '../support/archive.ts';
import { createdCluster, eventually, type TestCluster } from '../support/cluster.ts';
import { keepEndpoints, startCli } from '../support/commands.ts';
import { leaderFirst, settled } from '../support/group.ts';
import { crash } from '../support/instanceFaults.ts';

const random = seeded(Number(process.env.SEED ?? 1));
const uploads = { service: 's3', operation: /^PUT .*\/log\// } as const;
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd, tls: true });
  keepEndpoints(cluster);
  await archived(cluster);
});
afterAll(() => cluster?.close());

/** Each write has its own key. One that was not acknowledged may have been committed. */
const writes: { readonly key: string; readonly sentMs: number; readonly acknowledgedMs: number }[] = [];

async function writeFor(ms: number, pauseMs: number): Promise<void> {
  const members = await cluster.members();
  for (const endMs = Date.now() + ms; Date.now() < endMs; await sleep(random.between(0, 2 * pauseMs))) {
    const [key, sentMs] = [`times/${writes.length}`, Date.now()];
    const acknowledgedMs = await write(random.pick(members).address, etcd, key, 'x', 2_000).then(
      Date.now,
      () => Infinity,
    );
    writes.push({ key, sentMs, acknowledgedMs });
  }
}

const moveLeader = () =>
  eventually('a move of the leadership', async () => {
    const [{ address }, ...others] = leaderFirst(await settled(cluster, 3, 300_000));
    const successor = random.pick(others).status?.member?.id ?? '';
    await createEtcdMembership({ address, version: etcd, timeoutMs: 7_000 }).moveLeader(successor);
    return true;
  });

/** Expects the clients' keys of that second. Returns the times that a refusal names instead. */
async function restoreTo(toMs: number): Promise<readonly number[]> {
  const to = new Date(toMs).toISOString();
  const keys = await restoredKeys(cluster, { prefix: 'times/', to }).catch((error: Error) => error);
  if (keys instanceof Error) {
    expect(keys.message).toContain(`the archive has no state of ${to}`);
    return [...keys.message.matchAll(/from (\d[\dT:.-]+Z)/g)].map(([, time = '']) => Date.parse(time));
  }
  const wrong = writes.filter(({ key, sentMs, acknowledgedMs }) =>
    keys.has(key) ? sentMs > toMs + 1_000 : acknowledgedMs < toMs - 1_000,
  );
  expect({ toMs, wrong }).toEqual({ toMs, wrong: [] });
  return [];
}

test('the next leader knows the times of the writes that were not uploaded', async () => {
  const outage = cluster.localAws.services.disturbances.add({ ...uploads, kind: 'error' });
  await writeFor(3_000, 100);
  await sleep(15_000);
  const toMs = Date.now() - 5_000;
  await writeFor(3_000, 100);
  await moveLeader();
  outage.remove();
  expect(outage.applied).toBeGreaterThan(0);
  await archived(cluster);
  expect(await restoreTo(toMs)).toEqual([]);
});

test('a cluster without writes is restored to the present', async () => {
  await sleep(10_000);
  expect(await restoreTo(Date.now())).toEqual([]);
});

test('each of 50 random times is exact or refused, and the listed ones are not refused', async () => {
  const { disturbances } = cluster.localAws.services;
  const beginMs = Date.now();
  for (const fault of ['move', 'crash', 'move', 'move', 'crash', 'move']) {
    disturbances.removeAll();
    if (random.chance(0.7))
      disturbances.add(
        random.chance(0.5) ? { ...uploads, kind: 'error' } : { ...uploads, kind: 'delay', delayMs: 9_000 },
      );
    const [{ instanceId }] = leaderFirst(await settled(cluster, 3, 300_000));
    const faulty = sleep(random.between(3_000, 9_000)).then(async () =>
      fault === 'move' ? moveLeader() : crash(cluster.localAws, instanceId),
    );
    await Promise.all([faulty, writeFor(15_000, random.pick([30, 300, 2_000]))]);
  }
  disturbances.removeAll();
  await archived(cluster);
  await writeFor(10_000, 100);
  await partDeleted(cluster);
  const endMs = Date.now();
  const { stdout } = await startCli(cluster, 'backups').ended;
  const periods = [...stdout.matchAll(/(\S+Z) +(\S+Z)/g)].map(([, from = '', to = '']) => [from, to].map(Date.parse));
  const named = new Set<number>();
  let restored = 0;
  for (let left = 50; left > 0; left--) {
    const toMs = Math.round(random.between(beginMs, endMs));
    const nearest = await restoreTo(toMs);
    if (nearest.length === 0) restored++;
    else expect(periods.filter(([from = 0, to = 0]) => from <= toMs && toMs <= to)).toEqual([]);
    for (const atMs of nearest) named.add(atMs);
  }
  for (const atMs of named) expect(await restoreTo(atMs)).toEqual([]);
  expectLabelled(restored, stdout).toBeGreaterThan(25);
});
