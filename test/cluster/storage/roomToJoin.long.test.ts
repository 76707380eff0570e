/** A learner with a full data volume leaves the membership, reports the cause, and joins again with free space. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { createEtcdClient } from '../../../agent/clients/etcd/etcdClient.ts';
import { markersOnData } from '../../../agent/host/markers.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { createdCluster, statusOf, type TestCluster, within } from '../support/cluster.ts';
import { settled, updateGroup } from '../support/group.ts';
import { delayNewMembers } from '../support/instanceFaults.ts';
import { layoutOf } from '../support/instanceFiles.ts';
import { type DataVolume, mountDataVolume, whyNoDataVolumes } from './dataVolumes.ts';

const etcd = latestPatch('3.5');
const why = whyNoDataVolumes();
const tried = why === null ? test : test.skip;
let cluster: TestCluster;
/** Data volume of the second instance. */
let volume: DataVolume | undefined;

beforeAll(async () => {
  let booted = 0;
  cluster = await createdCluster({
    members: 1,
    etcd,
    async beforeBoot(_, root) {
      if (booted++ === 1 && why === null) volume = await mountDataVolume(root, 256);
    },
  });
});
afterAll(async () => {
  await volume?.unmount();
  await cluster?.close();
});

tried('a learner leaves while its data volume is full, and joins again afterwards', async () => {
  const [first] = await settled(cluster, 1);
  const address = first?.address ?? '';
  for (let index = 0; index < 20; index++) await write(address, etcd, `key${index}`, 'x'.repeat(1_000_000));
  // Leaves time to fill the disk before the promotion.
  const slow = delayNewMembers(cluster.localAws, 3_000);
  await updateGroup(cluster, { MaxSize: 3, DesiredCapacity: 2 });
  const learner = await within(90_000, 'the etcd of the new instance is started', async () => {
    const found = (await cluster.localAws.instances()).find(({ instanceId }) => instanceId !== first?.instanceId);
    const { dataVolume } = layoutOf(cluster, found?.instanceId ?? '');
    const note = markersOnData(dataVolume).registration.read();
    return found !== undefined && note?.started ? { ...found, id: note.memberId } : null;
  });
  const fault = volume?.fill();
  slow.remove();

  const listed = async () => (await createEtcdClient({ address, version: etcd, timeoutMs: 5_000 }).members()).members;
  await within(90_000, 'the learner has left', async () => (await listed()).length === 1);
  const { problems = [] } = (await statusOf(learner.address)) ?? {};
  expect(problems).toEqual([
    {
      text: expect.stringMatching(
        `^the data volume of ${learner.instanceId} is nearly full: etcd needs \\d+ MiB free there`,
      ),
      heading: 'data-volume-full',
      member: learner.instanceId,
    },
  ]);

  fault?.end();
  const members = await settled(cluster, 2);
  const again = members.find(({ instanceId }) => instanceId === learner.instanceId);
  expect(again?.status?.member?.id).not.toBe(learner.id);
  expect(await read(again?.address ?? '', etcd, 'key19')).toBe('x'.repeat(1_000_000));
});
