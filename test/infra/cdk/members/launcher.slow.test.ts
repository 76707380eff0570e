/** The launcher returns to the previous agent release if the new one fails or hangs. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { launcher } from '../../../../infra/cdk/members/launcher.ts';
import { newFolder } from '../../../folders.ts';

const root = newFolder();

const next = join(root, 'releases/next.cjs');
mkdirSync(join(root, 'releases'));
writeFileSync(join(root, 'first.cjs'), "console.log('the previous release')");
const options = { node: process.execPath, bundle: join(root, 'first.cjs'), releases: join(root, 'releases') };
writeFileSync(join(root, 'etcd-agent'), launcher({ ...options, killedAfterSeconds: 1 }), { mode: 0o755 });
const run = (env = process.env) =>
  spawnSync(join(root, 'etcd-agent'), ['run'], { env, encoding: 'utf8', timeout: 20_000 });

test('a release that hangs is killed three times', () => {
  writeFileSync(next, 'for (;;);');
  expect([1, 2, 3].map(() => run().signal)).toEqual(['SIGKILL', 'SIGKILL', 'SIGKILL']);
  expect(run().stdout).toBe('the previous release\n');
});

test('an accepted release is not killed', () => {
  // The trial ends only after the release has been accepted, however long Node needs to start.
  const [bin, ended] = [newFolder(), join(root, 'trialEnded')];
  const timeout = `#!/bin/sh\nwhile [ -e '${next}' ]; do sleep 0.05; done\ntouch '${ended}'\n`;
  writeFileSync(join(bin, 'timeout'), timeout, { mode: 0o755 });
  writeFileSync(
    next,
    `const fs = require('node:fs');
    fs.renameSync('${next}', '${join(root, 'releases/current.cjs')}');
    while (!fs.existsSync('${ended}'));
    setTimeout(() => console.log('the new release'), 1_000)`,
  );
  rmSync(join(root, 'releases/tries'), { force: true });
  expect(run({ PATH: `${bin}:/usr/bin:/bin` }).stdout).toBe('the new release\n');
});

test('on a full root volume, a release is not tried without end', () => {
  for (const name of ['tries', 'current.cjs']) rmSync(join(root, 'releases', name), { force: true });
  writeFileSync(next, 'process.exit(1)');
  // Cannot be written, also by root.
  symlinkSync(join(root, 'missing/tries'), join(root, 'releases/tries'));
  expect(run().stdout).toBe('the previous release\n');
});
