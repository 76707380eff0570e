/** `boundLog` does no harm after a burst of large values. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { getLogFilesOnDisk } from '#storage/wal/files.ts';
import { logName } from '#storage/wal/writer.ts';
import { startGoLoad } from '../../goLoad/load.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { archived, failUploads } from '../support/archive.ts';
import { createdCluster, type TestCluster, within } from '../support/cluster.ts';
import { leaderFirst, settled } from '../support/group.ts';
import { layoutOf } from '../support/instanceFiles.ts';
import { itemOf } from '../support/record.ts';

const countStarts = async (cluster: TestCluster) =>
  (await settled(cluster, 3, 300_000)).map(({ status }) => status?.etcd.starts);

async function create(memoryMiB: number): Promise<TestCluster> {
  // The members would also restart to defragment.
  const settings = { boundLog: true, defragmentAbovePercent: 100 };
  const cluster = await createdCluster({ members: 3, etcd: latestPatch('3.6'), memoryMiB, settings });
  onTestFinished(cluster.close);
  await archived(cluster);
  return cluster;
}

test('a burst while uploads fail leaves no gap in the archive', async () => {
  const cluster = await create(8_192);
  const before = await itemOf(cluster, 'archive');
  const uploads = failUploads(cluster);
  await (await startGoLoad(cluster, { keys: 1, bytes: 1_000_000, count: 700, writers: 1, compact: 20 })).ended;
  const hasFirstFile = ({ instanceId }: { instanceId: string }) =>
    getLogFilesOnDisk(layoutOf(cluster, instanceId).dataDir).list().includes(logName(0, 0));
  await within(300_000, 'the restarts', async () => (await countStarts(cluster)).every((starts) => starts === 2));
  await within(120_000, 'the deletion of old files', async () => !(await cluster.members()).some(hasFirstFile));
  const endMs = Date.now();
  uploads.remove();
  const after = await within(600_000, 'an archive that has caught up', async () => {
    const archive = await itemOf(cluster, 'archive');
    return archive && Date.parse(archive.quietUntil ?? archive.at) >= endMs && archive;
  });
  expect([after.id, after.gaps]).toEqual([before?.id, undefined]);
});

test('a small import restarts no member, and a follower then catches up without the database', async () => {
  const cluster = await create(2_048);
  await (await startGoLoad(cluster, { keys: 150, bytes: 1_000_000, count: 150, rate: 8 })).ended;
  await sleep(60_000);
  expect(await countStarts(cluster)).toEqual([1, 1, 1]);

  const [leader, follower] = leaderFirst(await cluster.members());
  const pid = follower.status?.etcd.pid ?? Number.NaN;
  process.kill(pid, 'SIGSTOP');
  const load = await startGoLoad({ ...cluster, members: async () => [leader] }, { prefix: '/small/', count: 600 });
  await load.ended.finally(() => process.kill(pid, 'SIGKILL'));
  await within(120_000, 'the restart', async () => (await countStarts(cluster)).includes(2));
  expect(
    readFileSync(layoutOf(cluster, leader.instanceId).etcdLog, 'utf8').match(/sending merged snapshot/g),
  ).toBeNull();
});
