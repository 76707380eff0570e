import { fail } from 'node:assert';
import { beforeEach, expect, test } from '@jest/globals';
import { turnMs } from '../../../../agent/duties/runtime/membershipTurns.ts';
import type { ClusterView } from '../../../../agent/duties/runtime/view/clusterView.ts';
import {
  type RestartContext,
  type RestartProgress,
  type RestartStep,
  restartMember,
} from '../../../../agent/duties/stopping/restartMember.ts';
import { systemClock } from '../../../../agent/host/clock.ts';
import { resultAfter, useTimersWithSleep } from '../../../fakes/time.ts';
import { partly } from '../../../partly.ts';
import { freeTurns } from '../freeTurns.ts';
import { interventionsWith } from '../interventionsWith.ts';

let done: string[];
let progress: RestartProgress;
beforeEach(() => {
  useTimersWithSleep();
  done = [];
  progress = { handedOver: false, drained: false };
});

const successor = { id: '2', name: 'i-2', peerUrls: ['http://10.0.0.2:2380'] };
const stop = { purpose: 'settings', facts: { ownId: '1', members: [] } } as const;
const handOver = partly<RestartStep>({ action: 'handOver', to: [successor], stop });
const restartNow: RestartStep = { action: 'restart', stop };

function restarted(
  steps: readonly RestartStep[],
  members = 3,
  more: Partial<RestartContext> = {},
): Promise<string | null> {
  const left = [...steps];
  const view = partly<ClusterView>({ state: { members: Array.from({ length: members }, () => ({})) } });
  const note = (what: string) => async () => void done.push(what);
  const context = partly<RestartContext>({
    identity: { address: '10.0.0.1' },
    supervisor: { version: '3.5.36' },
    log: () => {},
    ...interventionsWith({}),
    clock: systemClock,
    turns: freeTurns({ renew: note('renewed') }),
    drain: note('drained'),
    membership: () => ({ moveLeader: async (id: string) => void done.push(`leader ${id}`) }),
    uptimeSeconds: async () => 60,
    ...more,
  });
  const next = async () => ({ view, step: left.shift() ?? restartNow });
  const awaitHealthy = (deadlineMs: number) => note(deadlineMs > performance.now() ? 'healthy' : 'not awaited')();
  const restart = { purpose: 'restart', next, restart: note('restarted'), awaitHealthy };
  return resultAfter(60_000, restartMember(restart, progress, context));
}

test('a member is drained, then moves the leadership, then stops', async () => {
  expect(await restarted([handOver, handOver, restartNow])).toBeNull();
  expect(done).toEqual(['drained', 'renewed', 'leader 2', 'restarted', 'healthy']);
  expect(progress).toMatchObject({ handedOver: true, drained: true });
});

test('the only member is not drained, since no other one serves its clients', async () => {
  expect(await restarted([restartNow], 1)).toBeNull();
  expect(done).toEqual(['restarted', 'healthy']);
  expect(progress.drained).toBe(false);
});

test('a member does not stop if another one fails while it is drained', async () => {
  expect(await restarted([restartNow, { action: 'wait', reason: 'i-3 is not healthy' }])).toBe('i-3 is not healthy');
  expect(done).toEqual(['drained', 'renewed']);
  expect(progress.drained).toBe(true);
});

test('the member keeps running while the cluster does not allow a restart', async () => {
  expect(await restarted([{ action: 'wait', reason: 'the other members are no quorum' }])).toContain('no quorum');
  expect(done).toEqual([]);
});

test('a member does not stop if another one fails while it moves the leadership', async () => {
  expect(await restarted([handOver, handOver, { action: 'wait', reason: 'no quorum' }])).toBe('no quorum');
  expect(done).toEqual(['drained', 'renewed', 'leader 2']);
});

test('a member stops only in its turn, which keeps it out of DNS and is no change of the membership', async () => {
  const take: RestartContext['turns']['take'] = async (purpose, work, options) => {
    const { changed } = await work({ check: () => {}, renew: async () => {} });
    expect([purpose, options, changed]).toEqual(['restart', { drains: true }, false]);
    return { busy: 'i-2 has the turn' };
  };
  expect(await restarted([], 3, { turns: { take } })).toBe('i-2 has the turn');
  done = [];
  const turns = freeTurns({ check: () => fail('the turn has expired') });
  await expect(restarted([], 3, { turns })).rejects.toThrow('the turn has expired');
  expect(done).toEqual(['drained']);
});

test('the turn does not expire while clients leave', async () => {
  const renewedAtMs = [0];
  const turns = freeTurns({ renew: async () => void renewedAtMs.push(performance.now()) });
  const drain: RestartContext['drain'] = async (_, { wait }) => {
    while (performance.now() < 45_000) await wait(3_000);
  };
  await restarted([], 3, { turns, drain });
  const pauses = renewedAtMs.slice(1).map((ms, at) => ms - (renewedAtMs[at] ?? 0));
  expect(Math.max(...pauses)).toBeLessThan(turnMs);
  expect(renewedAtMs.at(-1)).toBe(45_000);
});

test.each([
  ['goes to the member that has run longest', [6, 9, 7], ['leader 1']],
  ['goes to the preferred one of members with the same uptime', [9, 9], ['leader 0']],
  ['moves at once to a member that has run for 5 s', [null, null, 5], ['leader 2']],
  ['moves once a member has run for 5 s', [2, null, 1], ['renewed', 'leader 0']],
  ['stays, and etcd keeps running, if no member reports its uptime', [null], ['renewed']],
])('the leadership %s', async (_, uptimes, expected) => {
  const to = uptimes.map((_, id) => ({ id: `${id}`, peerUrls: [`http://10.0.0.${id}:2380`] }));
  const uptimeSeconds = async (address: string) => {
    const atStart = uptimes[Number(/^10\.0\.0\.(\d)/.exec(address)?.[1])];
    return atStart ? atStart + performance.now() / 1_000 : null;
  };
  const reason = await restarted([partly({ action: 'handOver', to, stop })], 1, { uptimeSeconds });
  const moved = uptimes.length > 1;
  expect(done).toEqual(moved ? [...expected, 'restarted', 'healthy'] : expected);
  expect([progress.handedOver, reason]).toEqual([moved, moved ? null : expect.stringContaining('running for 5 s')]);
});
