import { expect, test } from '@jest/globals';
import { executions } from '../../../../infra/local/page/executions.ts';
import { partly } from '../../../partly.ts';

const stateMachineArn = 'arn:aws:states:eu-west-1:123456789012:stateMachine:etcd-etcd-RestoreKeys';

test.each([
  [0, expect.stringMatching(/^No key was restored/)],
  [3, undefined],
])('the list judges an undo of %i keys as the command does, once it has ended', async (keys, missed) => {
  const listed = { executionArn: 'undo', stateMachineArn, status: 'RUNNING' as 'RUNNING' | 'SUCCEEDED' };
  const output = JSON.stringify({ keys, deletedSince: '2026-12-17T10:00:00Z', put: { written: keys, skipped: 0 } });
  const describe = () => ({ ...listed, input: '{"prefix":"/"}', ...(listed.status === 'SUCCEEDED' && { output }) });
  const source = partly<Parameters<typeof executions>[0]>({
    call: async (name: string) => (name === 'ListExecutions' ? { executions: [listed] } : describe()),
  });
  expect((await executions(source, stateMachineArn))[0]?.missed).toBeUndefined();
  listed.status = 'SUCCEEDED';
  expect((await executions(source, stateMachineArn))[0]?.missed).toEqual(missed);
});
