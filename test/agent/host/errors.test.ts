import { join } from 'node:path';
import { beforeEach, expect, jest, test } from '@jest/globals';
import { Fault } from '#model/reports/faults.ts';
import { runChild } from '../../../agent/host/childProcess.ts';
import { describeError, fallBackTo, sendProgrammingErrorsTo } from '../../../agent/host/errors.ts';
import type { Log } from '../../../agent/host/log.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';

const log = jest.fn<Log>();
beforeEach(() => sendProgrammingErrorsTo(log));

function expectOneStack(name: string): void {
  expect(log.mock.calls).toEqual([[expect.any(String), { stack: expect.stringContaining(`at ${name}`) }, 'error']]);
}

async function runFaulty(work: () => unknown): Promise<unknown> {
  return work();
}

test.each<[string, () => unknown]>([
  ['a missing object', () => JSON.parse('{}').member.id],
  ['an unknown variable', () => new Function('return missing')()],
  ['an invalid time', () => new Date(Number.NaN).toISOString()],
  ['a wrong argument for Node', () => join(undefined as never)],
  ['the cause of a fault', () => Promise.reject(new Fault('BackupFailed', 'failed', { cause: new TypeError('x') }))],
])('%s is logged as an error, with its stack', async (_, work) => {
  expect(await runFaulty(work).catch(fallBackTo('unknown'))).toBe('unknown');
  expectOneStack('runFaulty');
});

test.each<[string, () => unknown]>([
  // fetch refuses this port before it connects.
  ['a failed fetch', () => fetch('http://127.0.0.1:1')],
  ['an invalid URL', () => new URL('nowhere')],
  ['incomplete JSON', () => JSON.parse('{')],
  ['truncated data', () => Buffer.alloc(1).readUInt32LE()],
  ['a rejection without an error', () => Promise.reject(undefined)],
])('%s stays one line', async (_, work) => {
  expect(await runFaulty(work).catch(describeError)).toMatch(/^.+$/);
  expect(log).not.toHaveBeenCalled();
});

test('a clean-up that fails after its block has failed reports its own reason', async () => {
  async function failTwice(): Promise<void> {
    await using _folder = { [Symbol.asyncDispose]: () => Promise.reject(new Error('EIO')) };
    throw new Error('first');
  }
  expect(await failTwice().catch(describeError)).toBe('EIO');
});

test('errors that repeat each second for an hour are logged a few times each, whatever their messages', () => {
  const now = jest.spyOn(performance, 'now');
  onTestFinished(() => now.mockRestore());
  for (let second = 0; second < 3_600; second++) {
    now.mockReturnValue(second * 1_000);
    describeError(new TypeError(`first ${second}`));
    describeError(new TypeError(`other ${second}`));
  }
  expect(log.mock.calls.filter(([, fields]) => String(fields?.stack).includes(': other')).length).toBeGreaterThan(1);
  expect(log.mock.calls.length).toBeLessThan(20);
});

test("the agent logs the stack of its child, and the child's failure stays one line", async () => {
  const argv = jest.replaceProperty(process, 'argv', ['node', join(import.meta.dirname, '../../../agent/main.ts')]);
  onTestFinished(() => argv.restore());
  await expect(runChild(['restore'], 'null')).rejects.toThrow(/^.*null.*$/);
  expectOneStack('restoreForAgent');
});
