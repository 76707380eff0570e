import { hash } from 'node:crypto';
import { mkdirSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, jest, test } from '@jest/globals';
import { openLedger } from '../../../agent/commands/ledger.ts';
import { fakeOnly } from '../../fakes/time.ts';
import { newFolder } from '../../folders.ts';
import { partly } from '../../partly.ts';

afterEach(() => void jest.useRealTimers());

const command = (id: string, taskToken?: string) =>
  ({ command: 'survey', id, input: {}, ...(taskToken && { taskToken }) }) as const;
const done = { status: 'succeeded', result: null } as const;
const dayMs = 86_400_000;

test('a command keeps its outcome, and collects each task token once', () => {
  const ledger = openLedger(newFolder());
  ledger.receive(command('a'));
  ledger.finish('a', done);
  for (const token of ['one', undefined, 'one', 'two']) ledger.receive(command('a', token));
  expect(ledger.find('a')).toMatchObject({ entry: { outcome: done }, taskTokens: ['one', 'two'] });
  expect(() => ledger.finish('b', done)).toThrow('the ledger has no command b');
  ledger.deliver('b', 'one');
});

test('a command is unfinished until it has ended and each task has its outcome', () => {
  const folder = newFolder();
  const ledger = openLedger(folder);
  writeFileSync(join(folder, 'interrupted.json.new'), JSON.stringify(ledger.receive(command('a'))));
  const counts = [
    () => {},
    () => ledger.finish('a', done),
    () => ['one', 'two'].map((token) => ledger.receive(command('a', token))),
    () => ledger.deliver('a', 'one'),
    () => ledger.deliver('a', 'two'),
  ].map((step) => {
    step();
    return ledger.unfinished().length;
  });
  expect(counts).toEqual([1, 0, 1, 1, 0]);
});

test('entries are deleted after 30 days: at the start, and then once a day', () => {
  fakeOnly(['Date'], 31 * dayMs);
  const folder = newFolder();
  for (const day of [0, 1, 2, 3]) {
    writeFileSync(join(folder, `day${day}`), '');
    utimesSync(join(folder, `day${day}`), day * 86_400, day * 86_400);
  }
  const ledger = openLedger(folder);
  const keptAt = (nowMs: number) => {
    jest.setSystemTime(nowMs);
    ledger.receive(command('a'));
    return readdirSync(folder).filter((name) => name.startsWith('day')).length;
  };
  expect([32 * dayMs, 32 * dayMs + 1, 33 * dayMs + 1].map(keptAt)).toEqual([3, 1, 1]);
});

test('a ledger that cannot be written accepts a pause, but no command that changes the member', () => {
  const folder = newFolder();
  const ledger = openLedger(folder);
  for (const id of ['a', 'b']) mkdirSync(join(folder, `${hash('sha256', id)}.json.new`));
  expect(() => ledger.receive(partly({ command: 'upgradeMember', id: 'a', input: {} }))).toThrow();
  ledger.receive(partly({ command: 'pause', id: 'b', input: {} }));
  expect(ledger.find('b')).toMatchObject({ envelope: { command: 'pause' } });
});

const query = (id: string, taskToken?: string) => ({ ...command(id, taskToken), command: 'describe' }) as const;

test('status calls leave nothing that the next agent must read, and displace no command', () => {
  const folder = newFolder();
  const ledger = openLedger(folder);
  ledger.receive(command('running'));
  ledger.receive(query('slow'));
  for (let call = 0; call < 1_000; call++) {
    ledger.receive(query(`${call}`));
    ledger.finish(`${call}`, done);
  }
  expect(readdirSync(folder)).toHaveLength(1);
  expect(['running', 'slow', '999'].map((id) => ledger.find(id)?.entry.outcome.status)).toEqual([
    'running',
    'running',
    'succeeded',
  ]);
  expect(ledger.find('0')).toBeNull();
});

test('a query for which a task waits outlasts its agent', () => {
  const folder = newFolder();
  const ledger = openLedger(folder);
  for (const envelope of [query('a', 'one'), query('b'), query('b', 'two')]) ledger.receive(envelope);
  ledger.finish('b', done);
  expect(
    openLedger(folder)
      .unfinished()
      .flatMap(({ taskTokens }) => taskTokens)
      .sort(),
  ).toEqual(['one', 'two']);
});
