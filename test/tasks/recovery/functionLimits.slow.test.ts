/** A function with too little memory says what to raise, and never keeps a cluster from starting. */
import { afterEach, expect, test } from '@jest/globals';
import { stubVariable } from '../../environment.ts';
import { recoveryHandler as handler } from '../explained.ts';
import { at, execution, record } from '../localCluster.ts';
import { fakeEtcd, restorableArchive } from './fakeEtcd.ts';
import { archived, useLocalArchive } from './localArchive.ts';

useLocalArchive({ RECOVERY_LIMITS: JSON.stringify({ quotaMiB: 512, dataVolumeGiB: 6, recoveryStorageMiB: 10_240 }) });
const setMemory = (mebibytes: number) => stubVariable('AWS_LAMBDA_FUNCTION_MEMORY_SIZE', String(mebibytes));
afterEach(() => void setMemory(3_008));
const shortage = /about \d+ MiB of memory, and the Lambda function has 128 MiB: raise recoveryMemoryMiB/;

async function run(task: string, input: object) {
  return handler({ task, input, state: task, redrives: 0, execution });
}
async function plan(request: object) {
  return run('planRecovery', { execution, request: await run('checkRecovery', { request }) });
}

test.each([false, true])('a cluster that is down recovers without a replay; dry run: %s', async (dryRun) => {
  await Promise.all([restorableArchive(), record({ archive: archived })]);
  const { starts } = fakeEtcd();
  setMemory(128);
  expect(await plan({ dryRun })).toMatchObject({ warnings: [expect.stringMatching(shortage)] });
  expect(starts).toEqual([]);
});

test('the estimate refuses no earlier state, and the plan shows both numbers', async () => {
  await restorableArchive();
  fakeEtcd();
  setMemory(128);
  const { space } = (await plan({ to: at(15), confirm: 'etcd', dryRun: true })) as never;
  expect(space).toMatchObject({ functionMemoryNeededBytes: expect.any(Number), functionMemoryBytes: 128 * 1024 ** 2 });
});

test('a restore test whose etcd is killed says what to raise', async () => {
  await Promise.all([restorableArchive(), record({ archive: archived })]);
  fakeEtcd({ isKilled: true });
  setMemory(128);
  await expect(run('testRestore', {})).rejects.toThrow(shortage);
});
