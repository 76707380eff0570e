/** What the local CloudWatch Logs keeps. contract/logs.slow.test.ts has its API. */
import { DatabaseSync, StatementSync } from 'node:sqlite';
import { expect, jest, test } from '@jest/globals';
import { createLogs } from '../../../../infra/local/aws/logs/index.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { partly } from '../../../partly.ts';

test('a full group drops its oldest lines once for a request, so that agents get an answer in time', () => {
  const logs = createLogs(partly({ database: new DatabaseSync(':memory:') }));
  const place = { logGroupName: '/busy', logStreamName: 'i-1' };
  const call = (operation: string, input = {}) => logs.operations[operation]?.({ ...place, ...input }, partly({}));
  logs.createLogGroup(place.logGroupName);
  call('CreateLogStream');
  const heard: string[] = [];
  logs.subscribe('line', (message) => heard.push(message));
  const sent = Array.from({ length: 12_000 }, (_, index) => ({ timestamp: index, message: `line ${index}` }));
  call('PutLogEvents', { logEvents: sent.slice(0, 9_000) });

  const run = jest.spyOn(StatementSync.prototype, 'run');
  onTestFinished(() => run.mockRestore());
  call('PutLogEvents', { logEvents: sent.slice(9_000) });
  const deletions = (run.mock.contexts as StatementSync[]).filter(({ sourceSQL }) => sourceSQL.startsWith('DELETE'));
  expect(deletions.length).toBe(1);

  const { events } = call('FilterLogEvents', { limit: sent.length }) as { events: object[] };
  expect(events.length).toBeLessThan(sent.length);
  expect(events).toMatchObject(sent.slice(-events.length));
  expect(heard).toEqual(sent.map(({ message }) => message));
});
