import { expect, jest, test } from '@jest/globals';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';

const problem = { text: 'the targets are not up to date', heading: 'load-balancer' } as const;

test('a report expires unless its source repeats it', () => {
  jest.useFakeTimers();
  onTestFinished(() => void jest.useRealTimers());
  const reports = createReports();
  reports.set('lasting', [problem]);
  for (let round = 0; round < 2; round++) {
    reports.set('expiring', [problem], 1_000);
    jest.advanceTimersByTime(999);
    expect(reports.all()).toHaveLength(2);
  }
  jest.advanceTimersByTime(1);
  expect(reports.all()).toHaveLength(1);
});

test('many long problems leave room in the output of Run Command, and hide no other kind', () => {
  const reports = createReports();
  const ofUser = { text: `the user ${'\u0001'.repeat(10_000)}. Fix it`, heading: 'users-not-applied' } as const;
  reports.set('users', Array(500).fill(ofUser));
  reports.set('targets', [problem]);
  const all = reports.all();
  expect(JSON.stringify(all).length).toBeLessThan(24_000 / 2);
  expect(all[0]?.text).toMatch(/^the user .* Fix it$/);
  expect(all.slice(-2)).toEqual([{ ...ofUser, text: expect.stringContaining(String(502 - all.length)) }, problem]);
});
