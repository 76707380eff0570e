/** `adopt --resume` asks if its plan removes members or instances. The executions are scripted. */
import { beforeEach, expect, jest, test } from '@jest/globals';
import type { AdoptionPhase } from '#model/record/adoption.ts';
import { planContinuation } from '../../../tasks/adoption/decide/adoptionPhases.ts';
import { mockFunctionsOf } from '../../jest/mocks.ts';
import { partly } from '../../partly.ts';

await mockFunctionsOf(
  import.meta.resolve('../../../infra/cli/operations/execute.ts'),
  import.meta.resolve('../../../infra/cli/shared/confirm.ts'),
  import.meta.resolve('../../../infra/cli/shared/outputs.ts'),
);
const { execute } = await import('../../../infra/cli/operations/execute.ts');
const { canAsk, confirm } = await import('../../../infra/cli/shared/confirm.ts');
const { withCluster } = await import('../../../infra/cli/shared/outputs.ts');
const { runCommand } = await import('./terminal.ts');

beforeEach(() => {
  jest.mocked(withCluster).mockImplementation((_, work) => work({}));
  jest.mocked(canAsk).mockReturnValue(true);
  jest.mocked(confirm).mockImplementation((plan) => Promise.reject(new Error(`asks ${plan}`)));
});

function resume(phase: AdoptionPhase, emptiesGroup: boolean, options = '') {
  const old = { group: { name: 'old-group', suspends: [] } };
  const request = { action: 'resume', isConfirmed: false } as const;
  const output = planContinuation('etcd', partly({ phase, old, emptiesGroup }), request, {});
  jest.mocked(execute).mockImplementation(async ({ input }) => {
    if (input.dryRun !== true) throw new Error('starts');
    return partly({ status: 'SUCCEEDED', output });
  });
  return runCommand(`adopt --resume ${options}`.trim(), 'terminal');
}

test.each<[AdoptionPhase, boolean, RegExp]>([
  ['joining', true, /^starts/],
  ['serving', true, /^starts/],
  ['removing', false, /^asks .*old members are removed\..*Not possible/s],
  ['adopted', true, /^asks .*are terminated/s],
  ['adopted', false, /^starts/],
  ['leaving', false, /^asks .*new members are removed/s],
  ['releasing', false, /^starts/],
])('in the phase %s, with emptiesGroup %s: %s', (phase, emptiesGroup, result) =>
  expect(resume(phase, emptiesGroup)).rejects.toThrow(result),
);

test('neither --yes nor a script without a terminal is asked', async () => {
  await expect(resume('removing', true, '--yes')).rejects.toThrow(/^starts/);
  jest.mocked(canAsk).mockReturnValue(false);
  await expect(resume('removing', true)).rejects.toThrow(/^starts/);
});
