/** Repairs a member's peer URL, which an operator or an interrupted transport change has left wrong. */

import { fail } from 'node:assert';
import { describe, expect, jest, test } from '@jest/globals';
import { createPeerUrlWatch, peerUrlFits } from '../../../../agent/duties/membership/ownPeerUrl.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import type { Partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';
import { freeTurns } from '../freeTurns.ts';
import { createTrace } from '../trace.ts';

interface World {
  readonly listed?: string;
  readonly tls?: boolean;
  readonly lock?: string;
  readonly silent?: boolean;
  readonly healthy?: boolean;
  readonly more?: Partly<AgentContext>;
}

function agent({ listed = 'http://10.0.0.1:2380', tls = false, lock, silent = false, healthy = true, more }: World) {
  const updates: unknown[] = [];
  const spec = { version: '3.5.36', address: '10.0.0.1', ...(tls && { tls: {} }) };
  const state = {
    members: [
      { id: 'a', peerUrls: [listed] },
      { id: 'b', peerUrls: ['http://10.0.0.2:2380'] },
    ],
    peers: [{ address: '10.0.0.2', version: '3.5.36', healthy }],
  };
  const context = contextWith({
    identity: { instanceId: 'i-1', address: '10.0.0.1' },
    disk: { member: () => spec },
    record: { lock: async () => (lock === undefined ? null : { holder: lock }), audit: async () => undefined },
    turns: freeTurns(),
    readClusterView: async () => (silent ? { state: null, reason: 'no member answers' } : { state }),
    etcd: {
      membership: ({ address }) => ({
        update: async (id, url) => void updates.push([address, id, url]),
      }),
    },
    ...more,
  });
  return { context, updates };
}

describe('the peer URL of a member', () => {
  test.each<[string, World]>([
    ['that serves HTTP', {}],
    ['that serves TLS', { tls: true, listed: 'https://10.0.0.1:2380' }],
  ])('%s is right and stays unchanged', async (_what, world) => {
    const { context, updates } = agent(world);
    expect(await peerUrlFits(context)).toBe(true);
    expect(updates).toEqual([]);
  });

  test('that changed before the member restarted is restored through another member', async () => {
    const { context, updates } = agent({ listed: 'https://10.0.0.1:2380' });
    const audit = jest.spyOn(context.record, 'audit');
    expect(await peerUrlFits(context)).toBe(true);
    expect(updates).toEqual([['10.0.0.2', 'a', 'http://10.0.0.1:2380']]);
    expect(audit.mock.calls).toMatchObject([[{ what: 'peer URL of i-1 corrected', after: 'http://10.0.0.1:2380' }]]);
  });

  test('is no change of the membership, for which other agents would wait', async () => {
    const { turns, done } = createTrace();
    await peerUrlFits(agent({ listed: 'https://10.0.0.1:2380', more: { turns } }).context);
    expect(done).toEqual(['turn: peer URL', 'check', 'unchanged']);
  });

  test('stays unchanged after the turn has expired', async () => {
    const turns = freeTurns({ check: () => fail('the turn has expired') });
    const { context, updates } = agent({ listed: 'https://10.0.0.1:2380', more: { turns } });
    expect(await peerUrlFits(context)).toBe(false);
    expect(updates).toEqual([]);
  });

  test.each<[string, World]>([
    ['while an operation, which will complete it, holds the lock', { lock: 'an execution' }],
    ['while no member responds', { silent: true }],
    ['while no member is healthy', { healthy: false }],
    ['while the member is not listed', { listed: 'http://10.0.0.9:2380' }],
    ['while the disk has no member', { more: { disk: { member: () => null } } }],
    ['while the lock cannot be read', { more: { record: { lock: () => Promise.reject(new Error('throttled')) } } }],
    ['while another agent has the turn', { more: { turns: { take: async () => ({ busy: 'i-2 has the turn' }) } } }],
  ])('stays unchanged %s, and is checked again', async (_what, world) => {
    const { context, updates } = agent({ listed: 'https://10.0.0.1:2380', ...world });
    expect(await peerUrlFits(context)).toBe(false);
    expect(updates).toEqual([]);
  });
});

describe('in every round', () => {
  const right = 'http://10.0.0.1:2380';

  function watching(world: World = {}) {
    const own = { id: 'a', name: 'i-1', peerUrls: [right] };
    const view = { state: { members: [own], peers: [{ address: '10.0.0.2', version: '3.5.36', healthy: true }] } };
    const readClusterView = jest.fn(async () => view);
    const status = { readAndWrite: { ok: true }, alarms: [] };
    const observe = jest.fn(async () => ({ pid: 1, status, peerUrls: own.peerUrls }));
    const { context, updates } = agent({ ...world, more: { readClusterView } });
    const reports = createReports();
    const round = createPeerUrlWatch(contextWith({ ...context, observe, reports }));
    return { own, status, observe, updates, reports, readClusterView, round };
  }

  test.each([
    ['the client port', ['http://10.0.0.1:2379']],
    ['another host', ['http://10.0.0.9:2380']],
    ['a second URL', [right, 'http://10.0.0.9:2380']],
  ])('a change to %s is corrected, also after the URL was right', async (_, peerUrls) => {
    const { own, round, updates, readClusterView } = watching();
    await round();
    expect(readClusterView).not.toHaveBeenCalled();
    own.peerUrls = peerUrls;
    await round();
    expect(updates).toEqual([['10.0.0.2', 'a', right]]);
  });

  test('a member that is cut off does not trust its own list', async () => {
    const { own, status, observe, round, updates } = watching();
    observe.mockResolvedValue({ pid: 1, status: { ...status, readAndWrite: { ok: false } }, peerUrls: [right] });
    own.peerUrls = ['http://10.0.0.9:2380'];
    await round();
    expect(updates).toHaveLength(1);
  });

  test('a URL that cannot be corrected is reported until it is right', async () => {
    const { own, round, reports } = watching({ lock: 'an execution' });
    own.peerUrls = ['http://10.0.0.1:2379'];
    await round();
    expect(reports.all()).toEqual([]);
    for (const _ of [2, 3]) await round();
    expect(reports.all()).toMatchObject([
      { heading: 'wrong-peer-url', member: 'i-1', text: expect.stringMatching(/:2379.*an execution/) },
    ]);
    own.peerUrls = [right];
    await round();
    expect(reports.all()).toEqual([]);
  });
});
