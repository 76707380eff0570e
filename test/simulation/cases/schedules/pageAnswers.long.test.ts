/** The four answers of the local page are true while each state machine runs. TRACE=1 prints them. */
import { expect, test } from '@jest/globals';
import { runSchedule } from './runSchedule.ts';
import { machineSample } from './samples.ts';
import type { Schedule } from './schedule.ts';

async function watchAnswers(schedule: Omit<Schedule, 'seed'>): Promise<readonly string[]> {
  const { violations, trace } = await runSchedule({ ...schedule, seed: 1, watchesPage: true }, { keepTrace: true });
  const answers = trace.filter((line) => line.includes(' PAGE '));
  if (process.env.TRACE !== undefined) process.stdout.write(`${answers.join('\n')}\n`);
  expect(violations).toEqual([]);
  return answers;
}

// machines.slow.test.ts checks that the sample has all state machines.
test.each(machineSample)('%s', async (scenario) => {
  expect((await watchAnswers({ scenario, steps: [] })).length).toBeGreaterThan(2);
});

test('a member that an upgrade has lost is named with its successor, and no longer as being changed', async () => {
  const answers = await watchAnswers({
    scenario: 'loss/inPlace',
    steps: [{ fault: 'instanceIsLost', at: 'Upgrade member 2 of 3' }],
  });
  const sinceLoss = answers.slice(answers.findIndex((line) => line.includes('was lost'))).join('\n');
  const [, successor, lost] = /(i-\w+)\. Joining, because (i-\w+) was lost/.exec(sinceLoss) ?? [];
  expect(successor).not.toBe(lost);
  expect(sinceLoss).not.toContain(`${lost}. It is member`);
});
