/** When a member counts as healthy, against servers that answer as etcd 2.3 does. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from '@jest/globals';
import { choosePeerForChanges, type Peer, queryPeers } from '../../../../../agent/duties/runtime/view/peers.ts';
import { deadlines } from '../../../../fakes/time.ts';
import { onTestFinished } from '../../../../jest/lifecycle.ts';
import { partly } from '../../../../partly.ts';
import { knownMember } from '../../../model/members.ts';

/** @param more responses by path; null: status 500 @param unshared gets the paths that use a new connection */
async function serve(
  more: Record<string, object | null> = {},
  clusterId = 'c1',
  unshared: string[] = [],
): Promise<string> {
  const answers: Record<string, object | null> = {
    '/version': { etcdserver: '2.3.8', etcdcluster: '2.3.0' },
    '/v2/members': { members: [{ id: 'a1', name: 'i-1' }] },
    '/v2/stats/self': { leaderInfo: { leader: 'a1' } },
    read: {},
    ...more,
  };
  deadlines();
  const server = createServer(({ url = '', headers }, response) => {
    if (headers.connection === 'close') unshared.push(url);
    const answer = answers[url.endsWith('quorum=true') ? 'read' : url];
    response.writeHead(answer ? 200 : 500, { 'x-etcd-cluster-id': clusterId, connection: 'close' });
    response.end(JSON.stringify(answer ?? {}));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test.each<[string, ...Parameters<typeof serve>]>([
  ['fails a linearizable read', { read: null }],
  ['has no leader', { '/v2/stats/self': {} }],
  ['does not report its status', { '/v2/stats/self': null }],
  ['lists no members', { '/v2/members': {} }],
  ['has no cluster id', {}, ''],
])('a member that %s is not healthy, and comes after a healthy one', async (_, ...facts) => {
  const [bad, good] = [await serve(...facts), await serve()];
  expect(await queryPeers([bad, good])).toMatchObject([
    { address: good, healthy: true, version: '2.3.8', leaderId: 'a1', list: { clusterId: 'c1' } },
    { address: bad, healthy: false },
  ]);
});

test('a server without a member list, or with an unsupported release, is omitted', async () => {
  const unsupported = { '/version': { etcdserver: '1.0.0', etcdcluster: '1.0.0' } };
  expect(await queryPeers([await serve({ '/v2/members': null }), await serve(unsupported)])).toEqual([]);
});

test.each([
  ['the leader, also at another port', true, 'i-3:32379'],
  ['the first healthy member if the leader is not healthy', false, 'i-2'],
])('a change is sent to %s', (_, healthy, address) => {
  const peers = partly<Peer[]>([
    { address: 'i-1' },
    { address: 'i-2', healthy: true },
    { address: 'i-3:32379', healthy },
  ]);
  const members = ['i-1', 'i-2', 'i-3'].map((name) => knownMember(name));
  expect(choosePeerForChanges({ peers, members, leaderId: 'id-i-3' })?.address).toBe(address);
});

test('the linearizable read uses a new connection, as a new client does', async () => {
  const unshared: string[] = [];
  await queryPeers([await serve({}, 'c1', unshared)]);
  expect(unshared).toEqual([expect.stringContaining('quorum=true')]);
});
