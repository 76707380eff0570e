import { expect, onTestFinished, test, vi } from 'vitest';
import { createReports } from '../../../agent/duties/reports.ts';

const problem = { text: 'the targets are not up to date', heading: 'load-balancer' } as const;

test('a report expires unless its source repeats it', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const reports = createReports();
  reports.set('lasting', [problem]);
  for (let round = 0; round < 2; round++) {
    reports.set('expiring', [problem], 1_000);
    vi.advanceTimersByTime(999);
    expect(reports.all()).toHaveLength(2);
  }
  vi.advanceTimersByTime(1);
  expect(reports.all()).toHaveLength(1);
});
