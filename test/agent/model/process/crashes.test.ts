import { expect, test } from '@jest/globals';
import {
  type Crash,
  countForAlarm,
  describeCrash,
  type ExitFacts,
  isCrash,
  mostCountedCrashes,
  summarizeCrashes,
  unknownExit,
  withCrash,
} from '#model/process/crashes.ts';

const mebibyte = 1024 ** 2;
const hourMs = 3_600_000;
const exit = (how: string, more: Partial<ExitFacts> = {}): ExitFacts => ({
  how,
  lastOutput: '{"level":"info","msg":"serving"}\n',
  memoryBytes: 8_192 * mebibyte,
  ...more,
});
const having = (mebibytes: number) => ({ residentBytes: mebibytes * mebibyte });
const asked = '{"level":"info","msg":"received signal; shutting down","signal":"terminated"}\n';
const ofGo = 'fatal error: runtime: out of memory\n\ngoroutine 1 [running]:\nruntime.throw({0x1, 0x2})\n';

test.each<[string, ExitFacts, 'no crash' | 'crash' | 'memory']>([
  ['a stop by an operator', exit('exit 0 or SIGTERM', having(7_000)), 'no crash'],
  ['a stop that needed a kill', exit('SIGKILL', { lastOutput: asked }), 'no crash'],
  ['a stop that no agent saw', exit(unknownExit, { lastOutput: asked }), 'no crash'],
  ['a join with an outdated list', exit('exit 1', { lastOutput: 'member count is unequal' }), 'no crash'],
  ['a missing program', exit('not started: ENOENT'), 'no crash'],
  ['a panic of a large etcd', exit('exit 2', { lastOutput: 'panic: bad page', ...having(7_000) }), 'crash'],
  ['a panic that no agent saw', exit(unknownExit, { lastOutput: 'panic: bad page', ...having(7_000) }), 'crash'],
  ['a kill of a small etcd', exit('SIGKILL', having(60)), 'crash'],
  ['a kill that systemd does not blame on memory', exit('SIGKILL', { isOomKill: false, ...having(900) }), 'crash'],
  ['a kill that systemd blames on memory', exit('SIGKILL', { isOomKill: true, ...having(60) }), 'memory'],
  ['a kill with most of the memory', exit('SIGKILL', { isOomKill: false, ...having(7_000) }), 'memory'],
  ['a kill of a large etcd without systemd', exit('SIGKILL', having(600)), 'memory'],
  ['a silent end of a large etcd', exit(unknownExit, having(600)), 'memory'],
  ["Go's own report", exit('exit 2', { lastOutput: ofGo }), 'memory'],
])('%s', (_, facts, expected) => {
  const { isOfMemory, cause } = describeCrash(facts, 0);
  const kind = isOfMemory ? 'memory' : 'crash';
  expect(isCrash(facts) ? kind : 'no crash').toBe(expected);
  expect(cause.includes('memory')).toBe(isOfMemory);
});

function crashAt(hours: readonly number[]): readonly Crash[] {
  let crashes: readonly Crash[] = [];
  for (const hour of hours) crashes = withCrash(crashes, { atMs: hour * hourMs, cause: '', isOfMemory: hour > 1 });
  return crashes;
}

test('crashes that are hours apart add up, count for the alarm for an hour, and are forgotten after a day', () => {
  const at = (hour: number) => summarizeCrashes(crashAt([0, 5, 10]), hour * hourMs);
  expect([10.5, 11.5, 25, 35].map((hour) => [at(hour)?.count, countForAlarm(at(hour), hour * hourMs)])).toEqual([
    [3, 3],
    [3, 0],
    [2, 0],
    [undefined, 0],
  ]);
  expect(at(11)?.ofMemory).toBe(2);
});

test('a crash loop does not let the list grow without end', () => {
  expect(crashAt(Array.from({ length: 1_000 }, (_, at) => at / 100))).toHaveLength(mostCountedCrashes);
});
