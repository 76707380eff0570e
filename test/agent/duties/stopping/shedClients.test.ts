import { mkdirSync } from 'node:fs';
import { expect, jest, test } from '@jest/globals';
import { createReports } from '../../../../agent/duties/ground/reports.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { newFolder } from '../../../folders.ts';
import { mockFunctionsOf } from '../../../jest/mocks.ts';
import { partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';

await mockFunctionsOf(
  import.meta.resolve('../../../../agent/clients/etcd/etcdProgress.ts'),
  import.meta.resolve('../../../../agent/host/etcdLog.ts'),
);
const { readProgress } = await import('../../../../agent/clients/etcd/etcdProgress.ts');
const { createShedding } = await import('../../../../agent/duties/stopping/shedClients.ts');
const { readLogState } = await import('../../../../agent/host/etcdLog.ts');

const cutOff = { memberId: '1', clusterId: 'c', term: 2, commit: 100, revision: null, leaderId: null as string | null };

/** The member i-1 stands still without a leader, while i-2 commits an entry a second. */
function cutOffMember() {
  const layout = layoutBelow(newFolder());
  mkdirSync(layout.state, { recursive: true });
  const world = {
    nowMs: 0,
    lastIndex: 100,
    own: cutOff,
    voters: ['i-1', 'i-2'] as string[] | null,
    registration: null as object | null,
  };
  const supervisor = { pid: 7, version: '3.5.36', restart: jest.fn(async () => void supervisor.pid++) };
  const readPresence = jest.fn(async () => ({
    at: new Date(world.nowMs).toISOString(),
    progress: { clusterId: 'c', commit: 100 + world.nowMs / 1_000 },
  }));
  jest.mocked(readProgress).mockImplementation(async () => world.own);
  jest.mocked(readLogState).mockImplementation(() => partly({ ...cutOff, lastTerm: 2, lastIndex: world.lastIndex }));
  const reports = createReports();
  const context = contextWith({
    identity: { instanceId: 'i-1', address: '10.0.0.1' },
    clock: { monotonicMs: () => world.nowMs, awsMs: () => world.nowMs },
    record: { readPresence, audit: async () => {} },
    notes: { voters: () => world.voters, progress: () => cutOff },
    disk: { registration: () => world.registration },
    others: async () => ({ others: [{ name: 'i-2' }] }),
    ...{ layout, supervisor, reports },
  });
  /** Runs a new agent for this long. */
  async function runAgent(seconds: number): Promise<void> {
    const round = createShedding(context, () => world.own);
    for (let left = seconds; left > 0; left--, world.nowMs += 1_000) await round();
  }
  return { world, restart: supervisor.restart, readPresence, reports, runAgent };
}

test('etcd is restarted once, also by the next agent, and the problem lasts until the member has caught up', async () => {
  const { world, restart, reports, runAgent } = cutOffMember();
  await runAgent(10);
  expect(restart).toHaveBeenCalledTimes(1);
  await runAgent(60);
  expect(restart).toHaveBeenCalledTimes(1);
  expect(reports.all()).toMatchObject([{ heading: 'member-cut-off' }]);
  world.own = { ...cutOff, commit: 500, leaderId: '2' };
  await runAgent(2);
  expect(reports.all()).toEqual([]);
});

test('a restart that did not happen is made up for, and not reported', async () => {
  const { restart, reports, runAgent } = cutOffMember();
  restart.mockRejectedValueOnce(new Error('etcd was not stopped'));
  await expect(runAgent(10)).rejects.toThrow('not stopped');
  await runAgent(1);
  expect(reports.all()).toEqual([]);
  await runAgent(10);
  expect(restart).toHaveBeenCalledTimes(2);
});

test('a member that has found its leader since its last answer keeps running', async () => {
  const { restart, runAgent } = cutOffMember();
  jest.mocked(readProgress).mockResolvedValue({ ...cutOff, leaderId: '2' });
  await runAgent(30);
  expect(restart).not.toHaveBeenCalled();
});

test('a member whose disk lacks a committed entry keeps running, so that its data is not set aside', async () => {
  const { world, restart, runAgent } = cutOffMember();
  world.lastIndex = 99;
  await runAgent(30);
  expect(restart).not.toHaveBeenCalled();
});

test('a member that follows its leader reads nothing', async () => {
  const { world, readPresence, runAgent } = cutOffMember();
  world.own = { ...cutOff, leaderId: '2' };
  await runAgent(6);
  expect(readPresence).not.toHaveBeenCalled();
});

test.each([
  ['a new voter is', { voter: true }, 1],
  ['a learner is not', {}, 0],
])('%s restarted, before it has noted the voters', async (_, registration, restarts) => {
  const { world, restart, runAgent } = cutOffMember();
  Object.assign(world, { voters: null, registration });
  await runAgent(10);
  expect(restart).toHaveBeenCalledTimes(restarts);
});
