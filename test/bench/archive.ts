/** The archive of a cluster: how far it is behind, and how long a recovery from it takes. */
import { randomBytes } from 'node:crypto';
import { write } from '../../infra/local/rehearse/kv.ts';
import { createdCluster, eventually, type TestCluster } from '../cluster/support/cluster.ts';
import { recovered } from '../cluster/support/executions.ts';
import { gone, leaderFirst, settled } from '../cluster/support/group.ts';
import { p99Of } from './archiveCost.ts';
import { printHeader } from './operation.ts';

const everyMs = 10;
const valueBytes = 256 * 1024;

/** Prints how far the archive of a cluster is behind under load. */
export async function reportDelay(etcd: string): Promise<void> {
  await using cluster = await createdCluster({ members: 3, etcd, tls: true });
  const members = await settled(cluster, 3);
  await write(members[0]?.address ?? '', etcd, 'first', 'x');
  await isArchived(cluster);
  let behindMs = 0;
  const watch = setInterval(async () => {
    behindMs = Math.max(behindMs, (await readLagMs(cluster).catch(() => null)) ?? 0);
  }, 500);
  const { identity } = cluster;
  const target = { addresses: members.map(({ address }) => address), version: etcd, ...(identity && { identity }) };
  const p99Ms = await p99Of(target, everyMs).finally(() => clearInterval(watch));
  process.stdout.write(
    `\nUnder 100 writes a second, the archive was at most ${(behindMs / 1000).toFixed(1)} s behind (p99 of writes: ${p99Ms.toFixed(1)} ms)\n`,
  );
}

/** Waits until the archive has a backup and all writes. */
async function isArchived(cluster: TestCluster): Promise<void> {
  await eventually(
    'the archive',
    async () => {
      const hasBackup = (await cluster.members()).some(({ status }) => status?.lastBackupAt != null);
      return hasBackup && (await readLagMs(cluster)) === 0;
    },
    300_000,
  );
}

/** Returns null if the lag is unknown. */
async function readLagMs(cluster: TestCluster): Promise<number | null> {
  const [leader] = leaderFirst(await cluster.members());
  return leader?.status?.archiveBehindMs ?? null;
}

/** Loses all instances of a cluster with so much data, and measures RecoverCluster until the first member serves. */
export async function reportRecovery(etcd: string, sizesMiB: readonly number[]): Promise<void> {
  printHeader(['data (MiB)', 'writable again after (s)']);
  for (const size of sizesMiB) {
    const settings = { quotaMiB: Math.max(2_048, 2 * size) };
    await using cluster = await createdCluster({ members: 3, etcd, tls: true, settings });
    const [{ address = '' } = {}] = await settled(cluster, 3);
    for (let n = 0; n < (size * 1024 ** 2) / valueBytes; n++) {
      const value = randomBytes((valueBytes * 3) / 4).toString('base64');
      // A backup can delay a write until etcd gives up.
      await eventually('a write', () => write(address, etcd, `filler/${n}`, value).then(() => true), 60_000);
    }
    await isArchived(cluster);
    const lost = (await cluster.members()).map(({ instanceId }) => instanceId);
    await Promise.all(lost.map((instanceId) => cluster.localAws.services.ec2.lose(instanceId)));
    for (const instanceId of lost) await gone(cluster, instanceId, 300_000);
    const began = performance.now();
    await recovered(cluster);
    process.stdout.write(`| ${size} | ${((performance.now() - began) / 1000).toFixed(1)} |\n`);
  }
}
