/** RedriveExecution, as in https://docs.aws.amazon.com/step-functions/latest/dg/redrive-executions.html. */
import { expect, test } from '@jest/globals';
import { visitsOf } from '../../../../../infra/local/page/visits.ts';
import { onTestFinished } from '../../../../jest/lifecycle.ts';
import { functionArn, openStates } from './fixture.ts';

/** Its function fails for the item 2, until the execution is redriven. */
function open() {
  const calls: string[] = [];
  const states = openStates({
    work({ item, redrives }: { item: number; redrives: number }) {
      calls.push(`${item}/${redrives}`);
      if (item === 2 && redrives === 0) throw new Error('not yet');
      return redrives;
    },
  });
  onTestFinished(states.stop);
  return { states, calls };
}

const Parameters = { 'item.$': '$', 'redrives.$': '$$.Execution.RedriveCount' };
const work = {
  StartAt: 'Work',
  States: { Work: { Type: 'Task', Resource: functionArn('work'), Parameters, End: true } },
};
const failing = { StartAt: 'Fail', States: { Fail: { Type: 'Fail', Error: 'Broken' } } };

test('a redrive repeats only the iterations that have not succeeded', async () => {
  const { states, calls } = open();
  const Each = { Type: 'Map', MaxConcurrency: 1, ItemProcessor: work, End: true };
  const { arn: executionArn } = await states.run({ StartAt: 'Each', States: { Each } }, [1, 2, 3]);
  expect(states.call('DescribeExecution', { executionArn })).toMatchObject({ redriveStatus: 'REDRIVABLE' });
  states.call('RedriveExecution', { executionArn });
  expect(states.refusal('RedriveExecution', { executionArn })).toMatch(/^ExecutionNotRedrivable: .*RUNNING/);
  expect(await states.ended(executionArn)).toMatchObject({ status: 'SUCCEEDED', output: [0, 1, 1] });
  expect(calls).toEqual(['1/0', '2/0', '2/1', '3/1']);
  expect(states.refusal('RedriveExecution', { executionArn })).toMatch(/^ExecutionNotRedrivable: .*SUCCEEDED/);
  expect(visitsOf(states.history(executionArn)).map(({ status }) => status)).toEqual(Array(4).fill('succeeded'));
});

test('a Fail state fails again, and a repeated request redrives once', async () => {
  const { states } = open();
  const { arn: executionArn } = await states.run(failing);
  for (const clientToken of ['same', 'same']) states.call('RedriveExecution', { executionArn, clientToken });
  expect(await states.ended(executionArn)).toMatchObject({ status: 'FAILED', error: 'Broken', path: ['Fail', 'Fail'] });
  expect(states.call('DescribeExecution', { executionArn }).redriveCount).toBe(1);
});

test('a stopped execution ignores the answer to its call from before the redrive', async () => {
  const { states } = open();
  const executionArn = states.startExecution(work, 2);
  states.call('StopExecution', { executionArn });
  states.call('RedriveExecution', { executionArn });
  expect(await states.ended(executionArn)).toMatchObject({ status: 'SUCCEEDED', output: 1 });
});

test('an execution that ended more than 14 days ago is refused', async () => {
  const { states } = open();
  const { arn: executionArn } = await states.run(failing);
  states.database.exec('UPDATE states_executions SET stopped = stopped - 15 * 86400000');
  expect(states.refusal('RedriveExecution', { executionArn })).toMatch(/period exceeded/);
});
