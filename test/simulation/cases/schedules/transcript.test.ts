/** A transcript ignores the clock and shows the behaviour. The durations notice the clock. */
import { expect, test } from '@jest/globals';
import { judgeDurations } from './durations.ts';
import { parseTrace } from './traceEvents.ts';
import { transcriptOf } from './transcript.ts';

const [first, second] = ['i-80000180808080808', 'i-80000280808080808'];
const trace = `70.0 OPERATOR starts Drill {"failure":"freeze"}
70.1 Drill "Install" for ${first}: called
70.2 Drill "Install" for ${second}: called
71.0 ${first} etcd and the agent are frozen for a drill {"seconds":40}
75.0 Drill "Measure": called
76.0 ${second} etcd ended: its process ended {"lastOutput":""}
77.0 ${second} etcd started {"pid":117,"version":"3.5.36"}
111.1 ${first} freeze ended {"cutShort":null}
112.0 OPERATOR sees SUCCEEDED {"at":"2026-01-01T00:01:52.000Z","revision":51,"laterWrites":0,"verdict":"passed"}
120.0 AUDIT lock taken with token 1: Drill
120.0 AUDIT DNS records changed: the hosted zone did not match the members
120.0 AUDIT lock with token 1 released: Drill`.split('\n');

const replace = (from: string | RegExp, to: string) => trace.map((line) => line.replace(from, to));
const insert = (at: number, ...lines: readonly string[]) => trace.toSpliced(at, 0, ...lines);
const repeat = (at: number, count = 1) => insert(at, ...trace.slice(at, at + count));
const swap = (at: number, other: number) => trace.with(at, trace[other] ?? '').with(other, trace[at] ?? '');
const record = (lines: readonly string[]) => transcriptOf(parseTrace(lines));

test.each([
  ['later times', replace(/^/, '1')],
  ['other ids', replace('i-8000', 'i-8123')],
  ['a later result', replace('52.000Z","revision":51', '57.000Z","revision":56')],
  ['one more poll', repeat(4)],
  ['one more change of DNS', repeat(10)],
  ['branches in another order', swap(1, 2)],
  ['instances in another order', swap(6, 7)],
  ['a task that ends after the next state', insert(5, `75.5 Drill "Install" for ${first}: succeeded`)],
  ['a new duty', insert(5, `75.5 ${first} disk checked {}`)],
])('a transcript stays the same with %s', (_, changed) => expect(record(changed)).toBe(record(trace)));

test.each([
  ['another state', replace('Measure', 'Wait')],
  ['a second restart', repeat(5, 2)],
  ['another order on one instance', swap(5, 6)],
  ['another version', replace('3.5.36', '3.6.17')],
  ['another result', replace('passed', 'failed')],
  ['lost writes', replace('"laterWrites":0', '"laterWrites":2')],
  ['an election', insert(5, `75.5 ETCD ${second} leads`)],
  ['audit entries in another order', swap(9, 11)],
])('a transcript changes with %s', (_, changed) => expect(record(changed)).not.toBe(record(trace)));

test('it does not matter which new instance joins first', () => {
  const join = (id: string) => [
    `80 ${id} etcd starts {"state":"existing"}`,
    `90 AUDIT added as a learner: ${id} joins`,
  ];
  expect(record([second, first].flatMap(join))).toBe(record([first, second].flatMap(join)));
});

test.each([
  ['within its bounds', trace, []],
  ['too short', replace('111.1', '91.0'), ['took 20 s']],
  ['too long', replace('111.1', '131.0'), ['took 60 s']],
  ['ended only on another instance', replace(`${first} freeze`, `${second} freeze`), ['has not occurred']],
])('a duration is %s', (_, lines, problems) => {
  const expected = problems.map((problem) => expect.stringContaining(problem));
  expect(judgeDurations('Drill/freeze', parseTrace(lines))).toEqual(expected);
});
