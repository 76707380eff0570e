/** `upgrade` asks if its plan destroys something, whatever its options are. The executions are scripted. */
import { beforeEach, expect, jest, test } from '@jest/globals';
import { plainHop } from '../../../../tasks/upgrade/decide/hop.ts';
import type { CheckedUpgrade, Hop } from '../../../../tasks/upgrade/tasks.ts';
import { mockFunctionsOf } from '../../../jest/mocks.ts';
import { partly } from '../../../partly.ts';

await mockFunctionsOf(
  import.meta.resolve('../../../../infra/cli/operations/execute.ts'),
  import.meta.resolve('../../../../infra/cli/shared/confirm.ts'),
  import.meta.resolve('../../../../infra/cli/shared/outputs.ts'),
  import.meta.resolve('../../../../tasks/aws/record.ts'),
);
const { execute, watching } = await import('../../../../infra/cli/operations/execute.ts');
const { canAsk, confirm } = await import('../../../../infra/cli/shared/confirm.ts');
const { withCluster } = await import('../../../../infra/cli/shared/outputs.ts');
const { readItem } = await import('../../../../tasks/aws/record.ts');
const { runCommand } = await import('../terminal.ts');

const up = plainHop('minor', '2.3.8', '3.0.17');
const back = plainHop('rollBack', '3.0.17', '2.3.8');
const backByReplacement = { ...back, replaces: ['i-1'] };

beforeEach(() => {
  jest.mocked(withCluster).mockImplementation((_, work) => work({}));
  jest.mocked(canAsk).mockReturnValue(true);
  jest.mocked(confirm).mockImplementation((plan) => Promise.reject(new Error(`asks ${plan}`)));
  jest.mocked(watching).mockRejectedValue(new Error('starts'));
});

/** @param strategy of the halted upgrade; null if the table does not answer */
function upgrade(options: string, hop: Hop, strategy: CheckedUpgrade['strategy'] | null) {
  const output = {
    ...hop,
    hops: [hop],
    order: [{ member: 'i-1', version: hop.from }],
    steps: [],
    lastBackup: null,
    resumedFrom: null,
    estimatedSeconds: 9,
  };
  jest.mocked(execute).mockResolvedValue(partly({ status: 'SUCCEEDED', output }));
  if (strategy === null) jest.mocked(readItem).mockRejectedValue(new Error('no answer'));
  else jest.mocked(readItem).mockResolvedValue(partly({ strategy }));
  return runCommand(`upgrade ${options}`, 'terminal');
}

test.each<[string, RegExp, Hop, CheckedUpgrade['strategy'] | null]>([
  ['--roll-back', /^asks .*terminated/s, backByReplacement, 'inPlace'],
  ['--roll-back', /^starts/, back, 'replace'],
  ['--roll-back --yes', /^starts/, backByReplacement, 'inPlace'],
  ['--resume', /^asks .*terminated/s, backByReplacement, 'inPlace'],
  ['--resume', /^asks .*terminated/s, up, 'replace'],
  ['--resume', /^asks .*v2 API/s, { ...up, deletesV2Keys: true }, 'inPlace'],
  ['--resume', /^asks/, up, null],
  ['--resume --strategy replace', /^starts/, up, 'inPlace'],
  ['--to 3.6 --v2-keys DELETE', /^asks/, up, 'inPlace'],
  ['--to 3.0.17', /^starts/, up, 'replace'],
  ['--to 3.0.17 --strategy replace', /^asks .*terminated/s, up, 'inPlace'],
])('upgrade %s on a terminal: %s (%#)', (options, result, hop, strategy) =>
  expect(upgrade(options, hop, strategy)).rejects.toThrow(result),
);

test('a script without a terminal is not asked', async () => {
  jest.mocked(canAsk).mockReturnValue(false);
  await expect(upgrade('--roll-back', backByReplacement, 'inPlace')).rejects.toThrow(/^starts/);
});
