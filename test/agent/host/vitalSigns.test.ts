/** What the real kernel shows of a process of this test. */
import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { addThreadSample, noThreads } from '#model/process/threads.ts';
import { lacksDescriptors, readRewrittenFiles, readThreads } from '../../../agent/host/vitalSigns.ts';
import { newFolder } from '../../folders.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { waitFor } from '../../jest/time.ts';

function start(script: string): number {
  const child = spawn('sh', ['-c', script], { stdio: 'ignore' });
  onTestFinished(() => void child.kill('SIGKILL'));
  return child.pid ?? Number.NaN;
}

const sampleTwice = (pid: number) =>
  addThreadSample(addThreadSample(noThreads, readThreads(pid), 0), readThreads(pid), 1_000);

test('distinguishes a process that computes, one that sleeps and one that is stopped', async () => {
  const [computing, sleeping] = [start('while :; do :; done'), start('exec sleep 600')];
  await waitFor(() => expect(sampleTwice(computing)).toMatchObject({ isBusy: true, stoppedMs: 0 }));
  process.kill(computing, 'SIGSTOP');
  await waitFor(() => expect(sampleTwice(computing)).toMatchObject({ isBusy: false, stoppedMs: 1_000 }));
  await waitFor(() => expect(sampleTwice(sleeping)).toMatchObject({ isBusy: false, stoppedMs: 0 }));
});

test('a process at its limit lacks file descriptors', () => {
  const pid = start('exec sleep 600');
  process.kill(pid, 'SIGSTOP');
  expect(lacksDescriptors(pid)).toBe(false);
  execFileSync('prlimit', [`--pid=${pid}`, '--nofile=3']);
  expect(lacksDescriptors(pid)).toBe(true);
});

test.each([
  ['tmp123', true],
  ['db.tmp.123', true],
  ['0000000000002af8.snap.db', true],
  ['db', false],
])('writes to %s count as a rewrite: %s', async (name, counts) => {
  const dataDir = newFolder();
  mkdirSync(join(dataDir, 'member/snap'), { recursive: true });
  writeFileSync(join(dataDir, 'member/snap', name), 'a');
  const before = await readRewrittenFiles(dataDir);
  writeFileSync(join(dataDir, 'member/snap', name), 'ab');
  expect((await readRewrittenFiles(dataDir)) !== before).toBe(counts);
});
