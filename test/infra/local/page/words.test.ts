import { describe, expect, test } from '@jest/globals';
import { bytesText } from '../../../../infra/cli/shared/text.ts';
import { hashOf, selectionOf } from '../../../../infra/local/page/browser/selection.ts';
import {
  countOf,
  lockAdvice,
  lockWords,
  markOf,
  repeatsMark,
  statusLine,
} from '../../../../infra/local/page/browser/words.ts';
import type { ExecutionView, StateProgress } from '../../../../infra/local/page/views.ts';

const visits = { running: 0, succeeded: 0, failed: 0, caught: 0, aborted: 0 };
const state = (name: string, changes: Partial<StateProgress> = {}): StateProgress => ({
  name,
  type: 'Task',
  status: 'waiting',
  retries: 0,
  visits,
  outOf: null,
  iterations: null,
  ...changes,
});
const execution = (status: string, states: StateProgress[], changes: Partial<ExecutionView> = {}): ExecutionView => ({
  executionArn: 'a',
  stateMachineArn: 'm',
  name: 'n',
  title: 't',
  isDryRun: false,
  parent: null,
  endedIn: null,
  redrives: 0,
  hasLostInstance: false,
  plan: null,
  status,
  startDate: '2026-01-01T00:00:00.000Z',
  stopDate: null,
  input: null,
  output: null,
  error: null,
  cause: null,
  explanation: null,
  ways: [],
  purpose: null,
  nested: null,
  isRedrivable: false,
  states,
  ...changes,
});
const ended = { stopDate: '2026-01-01T00:00:12.340Z' };
const map = state('Each', {
  type: 'Map',
  status: 'running',
  iterations: { total: 3, running: 1, succeeded: 2, failed: 0, aborted: 0 },
});
const inside = state('Wait', { status: 'running', outOf: 3, visits: { ...visits, running: 1, succeeded: 2 } });

test('a restore that has succeeded without its keys is no success', () => {
  const view = execution('SUCCEEDED', [], { ...ended, missed: 'No key was restored.' });
  expect([statusLine(view), markOf(view).status]).toEqual(['No key was restored.', 'failed']);
});

describe('statusLine', () => {
  test.each([
    [execution('RUNNING', [state('A')]), 'Running'],
    [execution('RUNNING', [state('A', { status: 'running' })]), 'Running: A'],
    [execution('RUNNING', [map, inside]), 'Running: Wait 2/3'],
    [execution('RUNNING', [map, state('Wait')]), 'Running: Each 2/3'],
    [execution('SUCCEEDED', [], ended), 'Succeeded after 12 s'],
    [
      execution('FAILED', [state('A', { status: 'failed' })], { ...ended, error: 'E', cause: 'C' }),
      'Failed in A after 12 s. E: C',
    ],
    [execution('ABORTED', [state('A', { status: 'aborted' })], ended), 'Stopped in A after 12 s'],
    [execution('TIMED_OUT', [], { error: 'States.Timeout' }), 'Timed out. States.Timeout'],
  ])('%#', (view, line) => {
    expect(statusLine(view)).toBe(line);
  });
});

describe('an explained failure', () => {
  const failure = { error: 'E', text: 'etcd has crashed', cause: 'for the console' };
  const halt = { ...failure, summary: 'for the console', finding: 'at member 2 of 3 (i-2): it hangs' };
  test.each<[string, Partial<ExecutionView>, string]>([
    ['a halt', { explanation: halt }, 'Halted. At member 2 of 3 (i-2): it hangs.'],
    ['a halt between members', { explanation: { ...halt, finding: 'the time is over' } }, 'Halted. The time is over.'],
    ['a halt in Maintenance', { explanation: halt, parent: 'arn' }, 'Halted. At member 2 of 3 (i-2): it hangs.'],
    ['a halt of 2.0', { explanation: { ...failure, summary: 'Halted: old advice' } }, 'Halted. etcd has crashed'],
    [
      'a hop',
      { explanation: halt, parent: 'arn', stateMachineArn: 'etcd-UpgradeHop' },
      'Step failed. At member 2 of 3 (i-2): it hangs.',
    ],
    ['a refusal', { explanation: failure, isRefused: true }, 'Refused: etcd has crashed'],
    ['another failure', { explanation: failure }, 'Failed. E: etcd has crashed'],
  ])('%s', (_, changes, line) => {
    expect(statusLine(execution('FAILED', [], { error: 'E', cause: 'for the console', ...changes }))).toBe(line);
  });
});

test.each<[string, Partial<ExecutionView>, boolean]>([
  ['SUCCEEDED', {}, true],
  ['ABORTED', {}, true],
  ['SUCCEEDED', { redrives: 1 }, false],
  ['SUCCEEDED', { missed: 'No key was restored.' }, false],
  ['FAILED', {}, false],
])('whether the status line of %s with %j repeats its mark: %s', (status, changes, repeats) => {
  expect(repeatsMark(execution(status, [], changes))).toBe(repeats);
});

test('a count is only shown for several visits', () => {
  expect(countOf(map)).toBe('2/3');
  expect(countOf(inside)).toBe('2/3');
  expect(countOf(state('A'))).toBe('');
  expect(countOf({ ...inside, outOf: 1 })).toBe('');
});

test('a selection can be restored from the URL', () => {
  const selection = { execution: 'arn:aws:states:us-east-1:0:execution:m:n', state: 'All on 3.6? & "more" #1' };
  expect(selectionOf(hashOf(selection))).toEqual(selection);
  expect(selectionOf('')).toEqual({ execution: null, state: null });
});

test.each([
  [0, '0 KiB'],
  [20_480, '20 KiB'],
  [1.5 * 1024 ** 2, '1.5 MiB'],
  [2 * 1024 ** 3, '2.0 GiB'],
])('%d bytes are %s', (bytes, text) => expect(bytesText(bytes)).toBe(text));

describe('the lock', () => {
  const held = (status: string | null, purpose = 'RollingUpgrade') => ({
    holder: 'arn:x',
    purpose,
    takenAt: null,
    status,
  });

  test.each([
    [null, 'not known'],
    [{ held: null }, 'free'],
    [{ held: held('RUNNING') }, 'held'],
    [{ held: held(null) }, 'held'],
    [{ held: held('SUCCEEDED') }, 'still held'],
    [{ held: held('TIMED_OUT') }, 'still held'],
  ])('%j is %s', (lock, word) => expect(lockWords(lock).word).toBe(word));

  test('that was kept leads to a command that the package has too', () => {
    expect(lockAdvice(held('RUNNING'), {})).toEqual([]);
    expect(lockAdvice(held('ABORTED'), {})).toEqual([
      'this execution has ended: Stopped',
      expect.stringContaining('npx etcd-appliance status'),
    ]);
  });
});
