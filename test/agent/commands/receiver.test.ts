/** Heartbeats, timeouts and failures of the receiver of commands. */

import fs, { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { createCommands } from '../../../agent/commands/index.ts';
import { encodeCommand } from '../../../agent/protocol.ts';
import { replace } from '../../fakes/builtins.ts';
import { newFolder } from '../../folders.ts';
import { partly } from '../../partly.ts';
import { healthyMember } from '../model/members.ts';
import { contextWith, failing, type Parts } from './fakeMember.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** Its commands wait until `end` is called. */
function agent(state = newFolder(), parts: Parts = {}) {
  const { promise, resolve: end, reject: fail } = Promise.withResolvers<object>();
  const work = jest.fn(() => promise);
  const tokens = {
    heartbeat: jest.fn(async (_token: string) => true),
    finish: jest.fn(async (_token: string, _outcome: object) => {}),
  };
  const upgrade = contextWith({
    record: { lock: work },
    disk: { hasMember: () => false, member: () => null },
    ...parts,
  });
  const health = { observe: work, withDataMs: (ms: number) => ms };
  const options = { state, tokens, log: () => {}, current: work, health, upgrade };
  const { receive, resume } = createCommands(partly(options));
  const send = (more: object) => receive(encodeCommand({ command: 'describe', id: 'a', input: {}, ...more }));
  const outcome = () => jest.advanceTimersByTimeAsync(0).then(() => tokens.finish.mock.lastCall?.[1]);
  return { send, resume, end, fail, work, tokens, outcome, state };
}

test.each([
  [{}, 10_000],
  [{ heartbeatSeconds: 3 }, 3_000],
])('a command runs once, and sends heartbeats to all its tasks until it ends: %j', async (more, everyMs) => {
  const { send, end, work, tokens } = agent();
  for (const taskToken of ['one', 'two']) await send({ taskToken, ...more });
  await jest.advanceTimersByTimeAsync(everyMs - 1);
  expect(tokens.heartbeat).not.toHaveBeenCalled();
  await jest.advanceTimersByTimeAsync(1);
  end({});
  await jest.advanceTimersByTimeAsync(60_000);
  expect([work.mock.calls.length, tokens.heartbeat.mock.calls]).toEqual([1, [['one'], ['two']]]);
});

test('without a task token, the agent replies after 8 s that the command still runs', async () => {
  const replied = jest.fn();
  void agent().send({}).then(replied);
  await jest.advanceTimersByTimeAsync(7_999);
  expect(replied).not.toHaveBeenCalled();
  await jest.advanceTimersByTimeAsync(1);
  expect(replied.mock.lastCall).toMatchObject([{ accepted: true, entry: { outcome: { status: 'running' } } }]);
});

test('an unexpected error is delivered as a fault, also if the ledger cannot be written', async () => {
  const { send, fail, outcome, state } = agent();
  await send({ taskToken: 'one' });
  for (const name of readdirSync(join(state, 'ledger'))) mkdirSync(join(state, 'ledger', `${name}.new`));
  fail(new Error('no memory'));
  expect(await outcome()).toEqual({
    status: 'failed',
    fault: 'CommandFailed',
    cause: 'the agent of i-1 failed: no memory',
    facts: { code: 'command-failed', member: 'i-1' },
  });
});

test('on a full root volume, commands that only read are answered and fenced, and others are rejected', async () => {
  const { send, end, work } = agent();
  replace(fs, 'writeFileSync', () => {
    throw new Error('ENOSPC: no space left on device');
  });
  end({ phase: 'running' });
  const answered = { accepted: true, entry: { outcome: { status: 'succeeded', result: { phase: 'running' } } } };
  for (const more of [{}, {}, { id: 'b', fencingToken: 7 }]) expect(await send(more)).toMatchObject(answered);
  expect(work).toHaveBeenCalledTimes(2);
  expect(await send({ id: 'c', fencingToken: 6 })).toMatchObject({ accepted: false, fault: 'StaleToken' });
  const changing = [
    { id: 'd', command: 'storeMemberData', input: { timeoutMs: 1 }, fencingToken: 7 },
    { id: 'e', command: 'installRelease', input: { version: '3.6.17' } },
  ];
  for (const more of changing)
    expect(await send(more)).toMatchObject({ accepted: false, cause: expect.stringContaining('ENOSPC') });
});

test.each([
  [{}, { status: 'succeeded' }],
  [{ fencingToken: 7 }, { status: 'succeeded' }],
  [{ fencingToken: 8 }, { fault: 'StaleToken' }],
])('a running command is superseded only by a newer fencing token: %j', async (more, expected) => {
  const { send, end, tokens, outcome } = agent();
  await send({ command: 'storeMemberData', input: { timeoutMs: 1 }, taskToken: 'one', fencingToken: 7 });
  expect(await send({ id: 'b', taskToken: 'two', ...more })).toMatchObject({ accepted: true });
  end({ holder: 'an execution', token: 7 });
  await outcome();
  expect(Object.fromEntries(tokens.finish.mock.calls).one).toMatchObject(expected);
});

test.each([
  [4_000, 4_000],
  [-4_000, 0],
])('a command that is resumed %i ms later has waited %i ms', async (laterMs, waitedMs) => {
  const first = agent();
  await first.send({ command: 'awaitMemberGone', input: { name: 'i-2', timeoutMs: 1 }, taskToken: 'one' });
  jest.setSystemTime(Date.now() + laterMs);
  const { resume, end, outcome } = agent(first.state);
  resume();
  end({ status: healthyMember, member: { members: [] } });
  expect(await outcome()).toEqual({ status: 'succeeded', result: { gone: 'i-2', waitedMs } });
});

test('a cause that quotes a long key fits into the output of Run Command, and keeps its advice', async () => {
  const { send, fail } = agent();
  const reply = send({});
  fail(new Error(`${'\u0001'.repeat(100_000)}. Delete that key`));
  const line = JSON.stringify(await reply);
  expect(line.length).toBeLessThan(24_000);
  expect(line).toContain('Delete that key');
});

const repairing = { holder: 'an execution', token: 7, allowsRepairs: true };
const withLock = (more: object): Parts => ({ record: { lock: async () => ({ ...repairing, ...more }) } });
const withView = (more: object): Parts => ({
  readClusterView: async () => ({ state: null, leaderless: true, ...more }),
});
const withDescription = (more: object): Parts => ({
  describe: async () => ({ answersReads: false, problems: [], ...more }),
});
const withoutQuorum = { ...withLock({}), ...withView({}), ...withDescription({}) };
const electing = withView({ leaderless: false });

test.each<[string, boolean, Parts]>([
  ['no member has a leader', true, {}],
  [
    'EC2 has lost the majority',
    true,
    { ...electing, ...withDescription({ problems: [{ heading: 'quorum-permanently-lost', text: 'lost' }] }) },
  ],
  ['the members may be electing a leader', false, electing],
  ['the other members serve', false, withView({ state: {} })],
  ['this member serves', false, withDescription({ answersReads: true })],
  ['the only member restarts', false, withView({ alone: true })],
  ['the operation does not judge losses', false, withLock({ allowsRepairs: false })],
  ['another operation has the lock', false, withLock({ token: 8 })],
  ['the lock cannot be read', false, { record: { lock: failing('throttled') } }],
])("if %s, the operation's wait for a command fails early: %s", async (_, fails, parts) => {
  const { send, outcome } = agent(newFolder(), { ...withoutQuorum, ...parts });
  await send({ taskToken: 'one', fencingToken: 7, heartbeatSeconds: 1 });
  await jest.advanceTimersByTimeAsync(1_000);
  expect(await outcome()).toEqual(fails ? expect.objectContaining({ fault: 'MemberNotHealthy' }) : undefined);
});

test('the operation keeps waiting for the command that brings the quorum back', async () => {
  const { send, outcome, tokens } = agent(newFolder(), { ...withoutQuorum, install: () => new Promise(() => {}) });
  await send({
    command: 'reviveMember',
    input: { version: '3.5.36', timeoutMs: 1 },
    taskToken: 'one',
    fencingToken: 7,
  });
  await jest.advanceTimersByTimeAsync(60_000);
  expect(tokens.heartbeat).toHaveBeenCalled();
  expect(await outcome()).toBeUndefined();
});
