/** A cluster that installs etcd from its bucket while GitHub is unreachable, in an account that requires a tag. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { releaseArchive } from '../../../infra/local/etcd/archive.ts';
import { createdCluster, type TestCluster } from '../support/cluster.ts';
import { replace, settled } from '../support/group.ts';
import { layoutOf } from '../support/instanceFiles.ts';

/** It has no pinned checksum, so the tasks accept the archive that this test packs. */
const etcd = '3.5.36';
/** Module that simulates GitHub in the processes of the tasks. */
const github = join(tmpdir(), `github-${process.pid}.mjs`);
let cluster: TestCluster;

beforeAll(async () => {
  const { path, sha256 } = await releaseArchive(etcd);
  const names = ['amd64', 'arm64'].map((arch) => `${sha256}  etcd-v${etcd}-linux-${arch}.tar.gz`);
  writeFileSync(
    github,
    `import { readFileSync } from 'node:fs';
    globalThis.fetch = async (url) => new Response(url.endsWith('SHA256SUMS') ? ${JSON.stringify(names.join('\n'))} : readFileSync('${path}'));`,
  );
  cluster = await createdCluster({
    members: 3,
    etcd,
    settings: { tags: { 'Cost Center': '42' } },
    // By default the local AWS puts every release into the bucket.
    opened(localAws) {
      localAws.services.s3.store.offer = () => {};
      localAws.publishRelease = async () => {};
    },
    revised: (template) => template.replaceAll('"TLS":', `"NODE_OPTIONS": "--import=${github}", "TLS":`),
  });
});
afterAll(async () => {
  await cluster?.close();
  rmSync(github, { force: true });
});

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
  writeFileSync(github, "globalThis.fetch = async () => { throw new Error('GitHub cannot be reached'); };");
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
