/** `recover` with a time such as "10m ago", which means a later state at each start. */
import { beforeEach, expect, jest, test } from '@jest/globals';
import type { Result } from '../../../infra/cli/operations/execute.ts';
import { mockFunctionsOf } from '../../jest/mocks.ts';
import { partly } from '../../partly.ts';

await mockFunctionsOf(
  import.meta.resolve('../../../infra/cli/operations/execute.ts'),
  import.meta.resolve('../../../infra/cli/shared/confirm.ts'),
  import.meta.resolve('../../../infra/cli/shared/invocation.ts'),
  import.meta.resolve('../../../infra/cli/shared/outputs.ts'),
  import.meta.resolve('../../../tasks/aws/record.ts'),
);
const { execute } = await import('../../../infra/cli/operations/execute.ts');
const { parse } = await import('../../../infra/cli/operations/command.ts');
const { withCluster } = await import('../../../infra/cli/shared/outputs.ts');

const planned = '2026-12-17T14:02:10.000Z';

beforeEach(() => {
  const result = partly<Result>({
    status: 'SUCCEEDED',
    outcome: 'Nothing changed',
    output: { to: planned, from: null, members: [], steps: [], laterWrites: 0 },
  });
  jest.mocked(execute).mockReset().mockResolvedValue(result);
  jest.mocked(withCluster).mockImplementation((_, work) => work({}));
});

/** Returns the inputs of the executions that the command starts. */
async function inputsOf(...args: string[]) {
  await parse(args, 'recover').run();
  return jest.mocked(execute).mock.calls.map(([{ input }]) => input);
}

test('the machine gets the time as typed, so that it can refuse it while a recovery has halted', async () => {
  expect(await inputsOf('--to', '10m ago', '--yes')).toEqual([{ to: '10m ago' }]);
});

test('after the question, the time of the plan is restored', async () => {
  expect(await inputsOf('--to', '10m ago')).toEqual([{ to: '10m ago', dryRun: true }, { to: planned }]);
});

test('a command without a time does not take that of the plan', async () => {
  expect(await inputsOf()).toEqual([{ dryRun: true }, {}]);
});
