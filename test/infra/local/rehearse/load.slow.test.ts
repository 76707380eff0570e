import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import type { LoadResult } from '../../../../infra/local/rehearse/load.ts';
import { newFolder } from '../../../folders.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { waitUntil } from '../../../jest/time.ts';

const everyMs = 10;
const pauseMs = 2_000;

/** Runs a load until its standard input ends, and prints the result. */
function spawnLoad(address: string) {
  const script = join(newFolder(), 'load.mjs');
  writeFileSync(
    script,
    `import { startLoad } from '${import.meta.resolve('../../../../infra/local/rehearse/load.ts')}';
    const load = await startLoad({ target: { addresses: ['${address}'], version: '${latestPatch('3.5')}' }, everyMs: ${everyMs} });
    await process.stdin.toArray();
    console.log(JSON.stringify(await load.stop()));`,
  );
  const child = spawn(process.execPath, [script], { stdio: ['pipe', 'pipe', 'inherit'] });
  onTestFinished(() => child.kill('SIGKILL'));
  return child;
}

test('a load that got no CPU for a while does not make up for it with a burst of writes', async () => {
  let requests = 0;
  const server = createServer((_, response) => {
    requests++;
    response.end('{}');
  }).listen(0, '127.0.0.1');
  onTestFinished(() => server.close());
  await once(server, 'listening');
  const child = spawnLoad(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  await waitUntil(() => requests > 0);

  child.kill('SIGSTOP');
  await sleep(pauseMs);
  const before = requests;
  child.kill('SIGCONT');
  await waitUntil(() => requests > before + 20);
  child.stdin.end();

  const { offered, record } = (await json(child.stdout)) as LoadResult;
  const leftOut = record.lastedMs / everyMs - offered;
  expect(leftOut).toBeGreaterThan(pauseMs / everyMs / 2);
});
