/** RollingUpgrade to a release that does not work. It halts after one member. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { newFolder } from '../../folders.ts';
import type { TestCluster } from '../support/cluster.ts';
import { upgrade } from '../support/executions.ts';
import { lockOf } from '../support/record.ts';
import { createdWith } from '../support/upgrade.ts';

const run = promisify(execFile);
const broken = { 'exits at once': '3.5.33', 'never answers': '3.5.34', 'cannot read the data': '3.5.35' } as const;
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createdWith('3.5.31', 3, 30, { tls: true });
  await publishScript(broken['exits at once'], 'echo this release is broken\nexit 1');
  await publishScript(broken['never answers'], 'exec sleep 1000');
  await publishScript(broken['cannot read the data'], 'echo "panic: walpb: crc mismatch"\nexit 2');
});
afterAll(() => cluster?.close());

/** Publishes a release whose etcd is a shell script. */
async function publishScript(version: string, script: string): Promise<void> {
  const work = newFolder();
  mkdirSync(join(work, 'release'));
  writeFileSync(join(work, 'release', 'etcd'), `#!/bin/sh\n${script}\n`);
  chmodSync(join(work, 'release', 'etcd'), 0o755);
  const path = join(work, 'release.tar.gz');
  await run('tar', ['-czf', path, '-C', work, 'release']);
  const sha256 = createHash('sha256').update(readFileSync(path)).digest('hex');
  await cluster.localAws.publishRelease(cluster.outputs.BucketName ?? '', version, path, sha256);
}

describe('RollingUpgrade', () => {
  test.each(Object.entries(broken))(
    'halts at the first member if the release %s, restores the old release and can be abandoned',
    async (_what, version) => {
      const before = await cluster.members();
      const runs = before[0]?.status?.etcd.version ?? '';
      const end = await upgrade(cluster, { to: version });
      expect(end).toMatchObject({ status: 'FAILED', error: 'MemberNotUpgraded' });
      expect(end.cause).toContain(`it runs ${runs} again and is healthy`);
      expect(end.cause).toContain('The operation lock stays held');
      expect(end.cause).toContain('docs/runbook.md#member-not-upgraded');
      if (version === broken['exits at once']) expect(end.cause).toContain('this release is broken');
      const members = await cluster.members();
      for (const { status } of members)
        expect(status).toMatchObject({ health: { verdict: 'healthy' }, etcd: { version: runs } });
      // The agent keeps valid data that only the broken release cannot read.
      const ids = (all: typeof members) => all.map(({ status }) => status?.member?.id).sort();
      expect(ids(members)).toEqual(ids(before));
      const touched = members.filter(({ instanceId }) => end.cause?.includes(instanceId));
      expect(touched).toHaveLength(1);
      await write(members[0]?.address ?? '', runs, 'after', version);
      expect(await read(members[1]?.address ?? '', runs, 'after')).toBe(version);
      expect(await lockOf(cluster)).toMatchObject({ purpose: 'RollingUpgrade' });
      const abandoned = await upgrade(cluster, { action: 'abandon' });
      expect(abandoned.status).toBe('SUCCEEDED');
      expect((await lockOf(cluster))?.holder).toBeUndefined();
    },
  );
});
