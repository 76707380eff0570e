import { expect, test } from '@jest/globals';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import { reportingWait } from '../../../../agent/duties/runtime/runner.ts';
import { deferred } from '../../../../agent/host/deferred.ts';
import { useTimersWithSleep } from '../../../fakes/time.ts';
import { contextWith } from '../context.ts';
import { old, pass, supervised } from './supervised.ts';

test('a process that outlives its kill is reported until it has ended', async () => {
  const reports = createReports();
  const { supervisor, etcd, crash } = supervised(null, null, {}, { reports });
  await supervisor.keepRunning(old);
  etcd.stop.mockResolvedValueOnce();
  void supervisor.restart('stalledDisk');
  await pass(15_000);
  expect(reports.longWaits()).toEqual([]);
  await pass(45_000);
  expect(reports.longWaits()).toMatchObject([{ reason: expect.stringContaining('process 7'), forMs: 60_000 }]);
  await crash();
  expect(reports.longWaits()).toEqual([]);
});

test('a start whose check hangs is reported', async () => {
  const reports = createReports();
  const { supervisor, decide } = supervised(null, null, {}, { reports });
  decide.mockImplementationOnce(() => deferred().resolved.then(() => old));
  void supervisor.keepRunning(old);
  await pass(60_000);
  expect(reports.longWaits()).toMatchObject([{ remedy: 'the start of etcd' }]);
});

test('a remedy is reported with its newest reason once it has waited too long, and no longer when it is done', async () => {
  useTimersWithSleep();
  const context = contextWith({});
  const reasons = ['i-2 is down', 'i-3 has the turn', null];
  const wait = { event: 'postponed', remedy: 'the restart', reportedAfterMs: 15_000 };
  const round = reportingWait(wait, context, async () => reasons.shift() ?? null);
  const seen: unknown[] = [];
  for (let count = 0; count < 3; count++) {
    await round();
    await pass(10_000);
    seen.push(context.reports.longWaits());
  }
  expect(seen).toEqual([[], [{ remedy: 'the restart', reason: 'i-3 has the turn', forMs: 20_000 }], []]);
});

test('once etcd is stopped, only a remedy that finds an obstacle again is reported, with its whole wait', async () => {
  const reports = createReports();
  const { supervisor } = supervised(null, null, {}, { reports });
  await supervisor.keepRunning(old);
  for (const remedy of ['the restart', 'the defragmentation']) reports.setWait(remedy, 'no quorum', 15_000);
  await pass(20_000);
  void supervisor.restart('hung');
  await pass(1_000);
  expect(reports.longWaits()).toEqual([]);
  reports.setWait('the defragmentation', 'i-2 is down', 15_000);
  expect(reports.longWaits()).toEqual([{ remedy: 'the defragmentation', reason: 'i-2 is down', forMs: 21_000 }]);
});
