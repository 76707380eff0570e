import { spawnSync } from 'node:child_process';
import { expect, test } from '@jest/globals';

/** At the exit, gives the compiler threads work, and takes the heap over its limit with memory that is never touched. */
const busyExit = `process.on('exit', () => {
  const unreached = 'a = a.x + a.y(1);'.repeat(3000);
  const functions = Array.from({ length: 20 }, (_, index) =>
    new Function('a', 'if (a < 0) {' + unreached + '} for (let i = 0; i < a; i++); return ' + index));
  for (const run of functions) run(0);
  for (const run of functions) for (let call = 0; call < 40; call++) run(1000);
  globalThis.kept = new ArrayBuffer(2e9);
})`;

test.each([
  ['a child of the agent', ['agent/main.ts', 'hash'], 1, 'only the agent'],
  ['npm start', ['infra/local/start/command.ts', '--members', 'many'], 2, '--members'],
])(
  '%s exits while V8 compiles with a full heap',
  (_, command, exitCode, error) => {
    const args = ['--import', `data:text/javascript,${encodeURIComponent(busyExit)}`, ...command];
    // The threads can also finish in time.
    for (let round = 0; round < 5; round++) {
      const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 60_000 });
      expect([status, stderr]).toEqual([exitCode, expect.stringContaining(error)]);
    }
  },
  300_000,
);
