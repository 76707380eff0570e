/** A cluster that installs etcd from its bucket while GitHub is unreachable, in an account that requires a tag. */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { releaseArchive } from '../../../infra/local/etcd/archive.ts';
import { useGitHub } from '../../releases/gitHub.ts';
import { createdCluster, type TestCluster } from '../support/cluster.ts';
import { replace, settled } from '../support/group.ts';
import { layoutOf } from '../support/instanceFiles.ts';

/** It has no pinned checksum, so the tasks accept the archive that this test packs. */
const etcd = '3.4.15';
const gitHub = useGitHub();
let cluster: TestCluster;

beforeAll(async () => {
  gitHub.publish(etcd, readFileSync((await releaseArchive(etcd)).path));
  cluster = await createdCluster({
    members: 3,
    etcd,
    settings: { tags: { 'Cost Center': '42' } },
    // By default the local AWS puts every release into the bucket.
    opened(localAws) {
      localAws.services.s3.store.offer = () => {};
      localAws.publishRelease = async () => {};
    },
  });
});
afterAll(() => cluster?.close());

/** Returns the URLs from which the agents have installed etcd. */
const sources = async () =>
  (await cluster.members()).map(({ instanceId }) => {
    const { agentLog } = layoutOf(cluster, instanceId);
    const lines = readFileSync(agentLog, 'utf8')
      .split('\n')
      .filter((line) => line.includes('release installed'));
    return lines.map((line) => /s3:\/\/[\w./-]+|https:[\w./-]+/.exec(line)?.[0]);
  });

test('a new member installs the release from the bucket', async () => {
  gitHub.faults.set('github.com', (response) => response.destroy());
  const [first] = await settled(cluster, 3);
  await replace(cluster, first?.instanceId ?? '');
  const members = await settled(cluster, 3);
  expect(members.map(({ instanceId }) => instanceId)).not.toContain(first?.instanceId);
  const source = expect.stringMatching(`^s3://.*/releases/etcd-v${etcd}-linux-`);
  expect(await sources()).toEqual([[source], [source], [source]]);
});

test('instances have the configured tag', () => {
  const tags = cluster.localAws.services.ec2.instances().map((instance) => instance.tags['Cost Center']);
  expect(tags).toEqual(['42', '42', '42', '42']);
});
