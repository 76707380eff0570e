import { fail } from 'node:assert';
import { expect, test } from '@jest/globals';
import { observeOldMembers } from '../../../agent/commands/observeOldMembers.ts';
import { deadlines, inFakeTime } from '../../fakes/time.ts';
import { startEtcdStub } from '../etcdStub.ts';
import { knownMember } from '../model/members.ts';
import { contextWith } from './fakeMember.ts';

/** Totals since the start of etcd; null: it returns an error. */
type Counts = { readonly puts?: number; readonly reads?: number; readonly watches?: number } | null;

/** Observes o1 for 10 s at a time, in a cluster with three agents. @param countsAt by the number of the reading */
async function observed(countsAt: (reading: number) => Counts, { isPeer = true, hasOldNames = true } = {}) {
  let reading = 0;
  const address = await startEtcdStub(1, () => {
    const { puts = 0, reads = 0, watches = 0 } = countsAt(reading++) ?? fail('unavailable');
    const total = (method: string) =>
      `grpc_server_started_total{grpc_method="${method}",grpc_service="etcdserverpb.KV"}`;
    return `${total('Put')} ${puts}\n${total('Range')} ${reads}\netcd_debugging_mvcc_watch_stream_total ${watches}`;
  });
  const urls = { peerUrls: ['http://127.0.0.1:2380'], clientUrls: isPeer ? [] : [`http://${address}`] };
  const members = [knownMember('n1'), knownMember('o1', { foreign: true, ...urls })];
  const settings = { members: 3, ...(hasOldNames && { legacyNames: { domain: 'example.org' } }) };
  const state = { members, peers: isPeer ? [{ address }] : [], version: '3.5.36', settings };
  const context = contextWith({ readClusterView: async () => ({ state }) });
  return { address, ended: await inFakeTime(() => observeOldMembers({ seconds: 10, timeoutMs: 1 }, context)) };
}

test.each<[string, (reading: number) => Counts, number]>([
  ['served clients only before', () => ({ puts: 9 }), 10_000],
  ['only answers the checks of the agents', (reading) => ({ reads: 15 * reading }), 10_000],
  ['loses its last client during the first observation', (reading) => ({ puts: Math.min(reading, 1) }), 20_000],
])('an old member that %s is not in use', async (_, countsAt, ms) => {
  deadlines();
  expect((await observed(countsAt)).ended).toEqual({ inUse: [], ms });
});

test.each<[string, (reading: number) => Counts, number | null, number]>([
  ['serves a write', (puts) => ({ puts }), 1, 0],
  ['serves more reads than the agents send', (reading) => ({ reads: 17 * reading }), 2, 0],
  ['has a watch at the end', (reading) => ({ watches: reading % 2 }), 0, 1],
  ['does not answer at the start', (reading) => (reading % 2 === 0 ? null : {}), null, 0],
  ['does not answer at the end', (reading) => (reading % 2 === 0 ? {} : null), null, 0],
])('an old member that %s is reported after three observations', async (_, countsAt, requests, streams) => {
  const { address, ended } = await observed(countsAt);
  expect(ended).toEqual({ inUse: [{ member: 'o1', address, requests, streams }], ms: 30_000 });
});

test('without old names, which resolvers could keep, a member in use is observed only once', async () => {
  const { ended } = await observed((puts) => ({ puts }), { hasOldNames: false });
  expect(ended).toMatchObject({ inUse: [{ requests: 1 }], ms: 10_000 });
});

test('a member that is missing in the view is observed at its client URL', async () => {
  expect((await observed(() => ({}), { isPeer: false })).ended).toEqual({ inUse: [], ms: 10_000 });
});
