/** No input harms more than its own execution. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { mostLevels } from '../../../../../tasks/input/nesting.ts';
import { onTestFinished } from '../../../../jest/lifecycle.ts';
import { deepJson, nestedJson } from '../../../../nestedJson.ts';
import { type Lambda, nested, only, openStates, type States, task, withToken } from './fixture.ts';

const limit = `at most ${mostLevels} levels`;
const pass = only({ Type: 'Pass', End: true });
const forever: Lambda = () => new Promise(() => {});

function open(lambdas: Record<string, Lambda> = {}, file?: string): States {
  const states = openStates(lambdas, file);
  onTestFinished(states.stop);
  return states;
}

function newFile(): string {
  const folder = mkdtempSync(join(tmpdir(), 'etcd-appliance-states-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return join(folder, 'aws.sqlite');
}

test.each(Object.entries(nestedJson))('an input of %s starts up to the limit', async (_, nest) => {
  const states = open();
  const stateMachineArn = states.createMachine(pass);
  for (const levels of [mostLevels + 1, 20_000])
    expect(states.refusal('StartExecution', { stateMachineArn, input: nest(levels) })).toMatch(
      new RegExp(`^InvalidExecutionInput: .*${limit}`),
    );
  expect(states.call('ListExecutions', { stateMachineArn }).executions).toEqual([]);
  expect(await states.run(pass, JSON.parse(nest(mostLevels)))).toMatchObject({ status: 'SUCCEEDED' });
});

describe.each(deepJson)('deeply nested %s', (_, deep) => {
  test('are refused as the result of a task, which keeps waiting', async () => {
    const { promise: token, resolve } = Promise.withResolvers<string>();
    const states = open({ ask: (payload: { token: string }) => resolve(payload.token) });
    const arn = states.startExecution(only(withToken('ask')));
    const taskToken = await token;
    expect(states.refusal('SendTaskSuccess', { taskToken, output: deep })).toContain(limit);
    states.call('SendTaskSuccess', { taskToken, output: '1' });
    expect(await states.ended(arn)).toMatchObject({ status: 'SUCCEEDED' });
  });

  test('are refused inside the string that starts a nested execution', async () => {
    const states = open();
    const ending = await states.run(nested(states.createMachine(pass), { 'Input.$': '$' }), deep);
    expect(ending).toMatchObject({ status: 'FAILED', cause: expect.stringContaining(limit) });
  });

  test('in an execution that an earlier release has stored fail only that execution at the next start', async () => {
    const file = newFile();
    const before = openStates({ work: forever }, file);
    const stored = before.startExecution(only(task('work')), 'placeholder');
    const other = before.startExecution(only(task('work')));
    before.database.prepare('UPDATE states_executions SET input = ? WHERE arn = ?').run(deep, stored);
    before.database.prepare(`UPDATE states_frames SET body = replace(body, '"placeholder"', ?)`).run(deep);
    await before.stop();
    const after = open({ work: () => 'done' }, file);
    expect(after.call('DescribeExecution', { executionArn: stored })).toMatchObject({
      status: 'FAILED',
      cause: expect.stringContaining(limit),
      redriveStatus: 'NOT_REDRIVABLE',
    });
    expect(await after.ended(other)).toMatchObject({ status: 'SUCCEEDED' });
  });
});

test.each([
  ['a timer', only({ Type: 'Wait', Seconds: 0, End: true })],
  ['the result of a function', only(task('work'))],
])('an exception after %s fails only its execution', async (_, definition) => {
  const states = open({ work: () => 'done' });
  states.database.exec(`CREATE TRIGGER broken BEFORE INSERT ON states_events
    WHEN NEW.type LIKE '%StateExited' AND NEW.executionArn LIKE '%:broken' BEGIN SELECT RAISE(ABORT, 'no room'); END`);
  const stateMachineArn = states.createMachine(definition);
  const start = (name: string): string => states.call('StartExecution', { stateMachineArn, name }).executionArn;
  const [broken, other] = [start('broken'), start('other')];
  expect(await states.ended(other)).toMatchObject({ status: 'SUCCEEDED' });
  expect(states.call('DescribeExecution', { executionArn: broken })).toMatchObject({
    status: 'FAILED',
    error: 'States.Runtime',
    cause: expect.stringContaining('no room'),
  });
  expect(states.history(broken).at(-1)?.type).toBe('ExecutionFailed');
});
