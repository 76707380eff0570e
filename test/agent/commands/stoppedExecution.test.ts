/** A command that still waits for its moment changes nothing once an operator has stopped its execution. */
import { join } from 'node:path';
import { afterEach, expect, jest, test } from '@jest/globals';
import { prepareDowngrade } from '../../../agent/commands/clusterVersion.ts';
import { createCommands } from '../../../agent/commands/index.ts';
import { openLedger } from '../../../agent/commands/ledger.ts';
import { encodeCommand } from '../../../agent/protocol.ts';
import { inFakeTime, useTimersWithSleep } from '../../fakes/time.ts';
import { newFolder } from '../../folders.ts';
import { partly } from '../../partly.ts';
import { fakeEtcd } from '../etcdStub.ts';
import { contextWith, versionOf } from './fakeMember.ts';
import { newer, older, running } from './upgradeWorld.ts';

afterEach(() => void jest.useRealTimers());

const input = { version: newer, snapshotCount: 0, v2Api: false, timeoutMs: 300_000 };

test('a member is not restarted after the stop, but when a task sends the command again', async () => {
  useTimersWithSleep();
  const { world, events, context } = running(older, { others: [true, false] });
  const tokens = { heartbeat: async (token: string) => token !== 'stopped', finish: async () => {} };
  const { receive } = createCommands(partly({ state: newFolder(), tokens, log: () => {}, upgrade: context }));
  const send = (taskToken: string) =>
    receive(encodeCommand({ command: 'upgradeMember', id: 'a', input, fencingToken: 7, taskToken }));

  expect(await send('stopped')).toMatchObject({ accepted: true });
  await jest.advanceTimersByTimeAsync(15_000);
  world.others = [true, true];
  await jest.advanceTimersByTimeAsync(60_000);
  expect(events).toEqual([]);

  await send('repeated');
  await jest.advanceTimersByTimeAsync(30_000);
  expect(events).toContain(newer);
});

test.each([
  [false, 'does not restart its member after a stop that it has missed'],
  [true, 'continues the step of an execution that still waits'],
])('with the answer %s to its heartbeat, a new agent %s', async (waits) => {
  useTimersWithSleep();
  const state = newFolder();
  const ledger = openLedger(join(state, 'ledger'), () => {});
  ledger.receive({ command: 'upgradeMember', id: 'a', input, fencingToken: 7, taskToken: 'one' });
  const { events, context } = running(older, { others: [true, true] });
  const heartbeat = () => new Promise<boolean>((resolve) => setTimeout(resolve, 500, waits));
  const tokens = { heartbeat, finish: async () => {} };
  createCommands(partly({ state, tokens, log: () => {}, upgrade: context })).resume();
  await jest.advanceTimersByTimeAsync(60_000);
  expect(events.includes(newer)).toBe(waits);
});

test('no downgrade is enabled after the stop', async () => {
  const { address, requests } = await fakeEtcd(versionOf('3.6.17', '3.6.0'));
  const context = contextWith({ address, disk: { member: () => ({ version: '3.6.17' }) }, isAbandoned: () => true });
  const ended = await inFakeTime(() => prepareDowngrade({ clusterVersion: '3.5.0', timeoutMs: 2_000 }, context));
  expect([ended, new Set(requests)]).toMatchObject([{ fault: 'ClusterVersionNotReached' }, new Set(['GET /version'])]);
});
