/** The log of the leader is deleted while clients write. */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parseBackupKey } from '#model/formats/archive.ts';
import { write } from '../../../infra/local/rehearse/kv.ts';
import { archived, archiveKeys, etcd } from '../support/archive.ts';
import { createdCluster, statusOf, type TestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, startCli } from '../support/commands.ts';
import { leaderFirst, type Member, settled } from '../support/group.ts';
import { layoutOf } from '../support/instanceFiles.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd });
  keepEndpoints(cluster);
});
afterAll(() => cluster?.close());

test('a member with a sound log takes over, and the status names the gap', async () => {
  const [leader, follower] = leaderFirst(await settled(cluster, 3)) as [Member, Member, Member];
  await archived(cluster);
  const countBackups = () => archiveKeys(cluster).filter((key) => parseBackupKey(key) !== null).length;
  const backupsBefore = countBackups();
  const folder = join(layoutOf(cluster, leader.instanceId).dataDir, 'member/wal');
  for (const name of readdirSync(folder).filter((one) => one.endsWith('.wal'))) rmSync(join(folder, name));

  let count = 0;
  await within(240_000, 'another leader', async () => {
    // A write can fail while the leadership moves.
    await write(follower.address, etcd, `key/${count++}`, 'value').catch(() => {});
    await sleep(1_000);
    return (await statusOf(leader.address))?.member?.isLeader === false;
  });
  const to = await archived(cluster);
  expect(countBackups() - backupsBefore).toBeLessThan(5);

  const status = await startCli(cluster, 'status').ended;
  for (const text of ['#log-damaged', '#archive-has-gaps']) expect(status.text).toContain(text);
  expect(status.text).toMatch(/cannot be restored\n.*\n +To list the times.*\n +npx etcd-appliance backups /);
  const restored = await startCli(cluster, 'restore', '--prefix', 'key/', '--to', to).ended;
  expect(JSON.parse(restored.stdout).count).toBeGreaterThanOrEqual(count - 2);
}, 480_000);
