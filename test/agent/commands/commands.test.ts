import { beforeEach, describe, expect, test } from '@jest/globals';
import type { TaskTokens } from '../../../agent/clients/aws/taskToken.ts';
import { type CommandReceiver, createCommands } from '../../../agent/commands/index.ts';
import type { Observation } from '../../../agent/duties/runtime/view/observe.ts';
import { type CommandEnvelope, type CommandOutcome, type Description, encodeCommand } from '../../../agent/protocol.ts';
import { eventually } from '../../cluster/support/cluster.ts';
import { newFolder } from '../../folders.ts';
import { partly } from '../../partly.ts';
import { healthyMember } from '../model/members.ts';

let state: string;
let delivered: [token: string, outcome: CommandOutcome][];
let observations: number;
let healthy: boolean;
let events: string[];

beforeEach(() => {
  state = newFolder();
  delivered = [];
  observations = 0;
  events = [];
  healthy = true;
});

const tokens: TaskTokens = {
  heartbeat: async () => true,
  finish: async (token, outcome) => void delivered.push([token, outcome]),
};

const observation = (): Observation => ({
  pid: 7,
  status: { ...healthyMember, readAndWrite: healthy ? { ok: true } : { ok: false, error: 'no leader' } },
  member: { id: 'a', clusterId: 'c', clusterVersion: '3.5.0', isLeader: true, leaderId: 'a', members: [] },
  database: null,
});

function agent(told = tokens): CommandReceiver {
  return createCommands({
    state,
    tokens: told,
    log: (event) => void events.push(event),
    current: async () => partly<Description>({ instanceId: 'i-1', phase: 'running', command: null }),
    health: {
      name: 'i-1',
      phase: () => ({ phase: 'running', reason: 'etcd is kept running' }),
      withDataMs: (timeoutMs) => timeoutMs,
      observe: async () => {
        observations++;
        return observation();
      },
    },
    // No test here sends a command of an upgrade.
    upgrade: partly({ identity: { instanceId: 'i-1' }, disk: { member: () => null } }),
    adoption: partly({}),
    tuning: { current: () => null, isPending: () => false },
    drills: partly({}),
  });
}

const wait = (more: Partial<CommandEnvelope<'awaitHealthy'>> = {}): string =>
  encodeCommand({
    command: 'awaitHealthy',
    id: 'run/awaitHealthy/i-1/1',
    input: { members: ['i-1'], etcdVersion: '3.5.36', timeoutMs: 60_000 },
    ...more,
  });

describe('the agent', () => {
  test('completes the waiting state by its task token', async () => {
    expect(await agent().receive(wait({ taskToken: 'one' }))).toMatchObject({ accepted: true });
    await eventually('delivered', async () => delivered.length === 1);
    expect(delivered).toEqual([
      ['one', { status: 'succeeded', result: expect.objectContaining({ member: 'i-1', memberId: 'a' }) }],
    ]);
  });

  test('runs a repeated command once and sends the result to each task token', async () => {
    healthy = false;
    const receiver = agent();
    await receiver.receive(wait({ taskToken: 'one' }));
    await receiver.receive(wait({ taskToken: 'two' }));
    healthy = true;
    await eventually('delivered', async () => delivered.length === 2);
    expect(delivered.map(([token]) => token)).toEqual(['one', 'two']);

    const observed = observations;
    await agent().receive(wait({ taskToken: 'three' }));
    await eventually('delivered from the ledger', async () => delivered.length === 3);
    expect(observations).toBe(observed);
  });

  test('resumes its commands after a restart', async () => {
    healthy = false;
    await agent().receive(wait({ taskToken: 'one' }));
    agent().resume();
    healthy = true;
    // The first agent also continues, since the test does not kill it.
    await eventually('both ended', async () => events.filter((event) => event === 'command ended').length === 2);
    expect(new Set(delivered.map(([token]) => token))).toEqual(new Set(['one']));
  });

  test('delivers an outcome after a restart if the last agent could not', async () => {
    const ended = Promise.withResolvers<void>();
    const lost: TaskTokens = { ...tokens, finish: () => new Promise(() => ended.resolve()) };
    await agent(lost).receive(wait({ taskToken: 'one' }));
    await ended.promise;
    const observed = observations;
    await eventually('delivered by the next agent', async () => {
      if (delivered.length === 0) agent().resume();
      return delivered.length > 0;
    });
    expect(delivered[0]).toEqual(['one', expect.objectContaining({ status: 'succeeded' })]);
    expect(observations).toBe(observed);
    agent().resume();
    expect(delivered).toHaveLength(1);
  });

  test('fails at the deadline, reports what was missing, and keeps that outcome', async () => {
    healthy = false;
    const input = { members: ['i-1'], etcdVersion: '3.5.36', timeoutMs: 1 };
    const reply = await agent().receive(wait({ input }));
    expect(reply).toMatchObject({
      accepted: true,
      entry: { outcome: { status: 'failed', fault: 'MemberNotHealthy', cause: expect.stringContaining('no leader') } },
    });
    expect(await agent().receive(wait({ input }))).toEqual(reply);
  });

  test('describes an earlier command', async () => {
    const receiver = agent();
    await receiver.receive(wait());
    const asked = { command: 'describe', id: 'look', input: { commandId: 'run/awaitHealthy/i-1/1' } } as const;
    expect(await receiver.receive(encodeCommand(asked))).toMatchObject({
      entry: { outcome: { status: 'succeeded', result: { command: { outcome: { status: 'succeeded' } } } } },
    });
  });

  test('rejects a command with a stale fencing token', async () => {
    await agent().receive(wait({ id: 'a', fencingToken: 7 }));
    expect(await agent().receive(wait({ id: 'b', fencingToken: 6 }))).toMatchObject({
      accepted: false,
      fault: 'StaleToken',
      cause: expect.stringContaining('its fencing token 6 is stale (newest: 7)'),
    });
    expect(await agent().receive(wait({ id: 'c', fencingToken: 7 }))).toMatchObject({ accepted: true });
  });

  test('rejects a malformed command', async () => {
    expect(await agent().receive('%%%')).toMatchObject({ accepted: false, fault: 'InvalidInput' });
  });
});
