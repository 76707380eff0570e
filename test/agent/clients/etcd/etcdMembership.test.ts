import { expect, jest, test } from '@jest/globals';
import { createEtcdMembership } from '../../../../agent/clients/etcd/etcdMembership.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { address, httpReplies, type Reply } from './replies.ts';

const [id, decimal, url] = ['fffffffffffffffe', '18446744073709551614', 'http://new:2380'];
const at = (version: string) => createEtcdMembership({ address, version, timeoutMs: 5_000 });
const changes = {
  add: (version: string) => at(version).add(url, false),
  addLearner: (version: string) => at(version).add(url, true),
  remove: (version: string) => at(version).remove(id),
  update: (version: string) => at(version).update(id, url),
  promote: (version: string) => at(version).promote(id),
  moveLeader: (version: string) => at(version).moveLeader(id),
};
type Change = keyof typeof changes;
const [urls, member] = [`"peerURLs":["${url}"]`, `"ID":"${decimal}"`];
const [v3, added] = ['GRPC /cluster/member', { member: { ID: decimal } }];
const onlyLearners = 'etcdserver: can only promote a learner member';

test.each<[string, Change, Reply, string, string?]>([
  ['3.1.20', 'add', [201, { id: '00a0' }], `POST /v2/members json {${urls}}`, 'a0'],
  ['3.1.20', 'update', [204], `PUT /v2/members/${id} json {${urls}}`],
  ['3.1.20', 'remove', [200], `DELETE /v2/members/${id}`],
  ['3.1.20', 'remove', [204], `DELETE /v2/members/${id}`],
  ['3.1.20', 'remove', [404], `DELETE /v2/members/${id}`],
  ['2.3.8', 'remove', [410, 'Member permanently removed'], `DELETE /v2/members/${id}`],
  ['3.2.0', 'add', added, `GRPC /cluster/member/add {${urls}}`, id],
  ['3.4.0', 'addLearner', added, `${v3}/add {${urls},"isLearner":true}`, id],
  ['3.4.0', 'update', {}, `${v3}/update {${member},${urls}}`],
  ['3.4.0', 'remove', [404, { error: 'etcdserver: member not found' }], `${v3}/remove {${member}}`],
  ['3.4.0', 'promote', [400, { message: `${onlyLearners}\n` }], `${v3}/promote {${member}}`],
  ['3.3.27', 'moveLeader', {}, `GRPC /maintenance/transfer-leadership {"targetID":"${decimal}"}`],
])('on etcd %s, %s succeeds with %j', async (version, change, reply, request, result = undefined) => {
  const { requests } = httpReplies(reply);
  expect(await changes[change](version)).toEqual(result);
  expect(requests).toEqual([request]);
});

const lagging = `${onlyLearners} which is in sync with leader`;
test.each<[string, Change, string, Reply]>([
  ['3.1.20', 'add', 'member add: 409 peerURL exists', [409, { message: 'peerURL exists' }]],
  ['3.1.20', 'remove', `member remove: 403 ${'x'.repeat(300)}`, [403, 'x'.repeat(400)]],
  ['3.1.20', 'update', 'member update: 404 No such member', [404, 'No such member\n']],
  ['3.4.0', 'remove', '/cluster/member/remove: 400 unhealthy cluster', [503, { error: 'unhealthy cluster' }]],
  ['3.4.0', 'update', '/cluster/member/update: 400 member not found', [404, { error: 'member not found' }]],
  ['3.4.0', 'promote', `/cluster/member/promote: 400 ${lagging}`, [400, { error: lagging }]],
  ['3.4.0', 'moveLeader', '/maintenance/transfer-leadership: 400 not leader', [400, { error: 'not leader' }]],
])('on etcd %s, a rejected %s is a refusal with the message of etcd', async (version, change, message, reply) => {
  httpReplies(reply);
  await expect(changes[change](version)).rejects.toMatchObject({ name: 'EtcdRefusal', message });
});

test.each([
  'etcdserver: request timed out',
  'etcdserver: leader changed',
  'etcdserver: server stopped',
  'transport is closing',
  'error reading from server: EOF',
  'context deadline exceeded',
  'context canceled',
  'Cancelled',
])('the error "%s" leaves open whether the change is committed', async (error) => {
  httpReplies([503, { error }]);
  await expect(changes.add('3.5.36')).rejects.toMatchObject({ name: 'Error' });
});

test.each([
  [500, 'within 3 s is a refusal', 3_000, 'EtcdRefusal'],
  [500, 'after a timeout in etcd leaves open whether the change is committed', 3_001, 'Error'],
  [409, 'is a refusal, however late', 6_000, 'EtcdRefusal'],
])('up to 3.1, the status %d %s', async (status, _, takesMs, name) => {
  const reply: Reply = [status, { message: 'Internal Server Error' }];
  const { requests } = httpReplies(reply, reply, reply);
  const now = jest.spyOn(performance, 'now').mockImplementation(() => requests.length * takesMs);
  onTestFinished(() => now.mockRestore());
  for (const change of [changes.add, changes.remove, changes.update])
    await expect(change('3.1.20')).rejects.toMatchObject({ name });
});

test('a lost connection leaves open whether the change is committed', async () => {
  httpReplies(new Error('socket hang up'));
  await expect(changes.add('3.5.36')).rejects.toMatchObject({ name: 'Error' });
});
