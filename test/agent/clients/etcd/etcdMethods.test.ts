/** Names and field numbers are those of etcd's api/etcdserverpb/rpc.proto. */
import { expect, test } from '@jest/globals';
import { callEtcd } from '../../../../agent/clients/etcd/etcdCall.ts';
import { getMethod } from '../../../../agent/clients/etcd/etcdMethods.ts';
import { message } from '../../../protobuf.ts';
import { address, frame, grpcReplies } from './replies.ts';

/** The values of the fields 1, 2, and so on. null: omitted. */
type Fields = (number | string | null | Fields)[];
const bytes = (fields: Fields): Buffer =>
  message(fields.map((one) => (Array.isArray(one) ? bytes(one) : typeof one === 'string' ? Buffer.from(one) : one)));

const header = { cluster_id: '11', member_id: '12', revision: '13', raft_term: '14' };
const member = { ID: '7', name: 'a', peerURLs: ['p'], clientURLs: ['c'], isLearner: true };
const memberFields = [7, 'a', 'p', 'c', 1];
const [key, value] = ['YQ==', 'Yg=='];
const sizes = { dbSize: '3', dbSizeInUse: '9', dbSizeQuota: '12' };
const raft = { leader: '4', raftIndex: '5', raftTerm: '6', raftAppliedIndex: '7', isLearner: true };
const status = { version: '3.6.0', ...sizes, ...raft, errors: ['e'], downgradeInfo: { enabled: true } };
const statusFields = ['3.6.0', 3, 4, 5, 6, 7, 'e', 9, 1, '3.6.0', 12, [1, '3.5.0']];
const alarm = { memberID: '7', alarm: 'CORRUPT' };
const [user, version] = [{ name: 'u', password: 'p' }, '3.5.0'];

test.each<[string, string, object, Fields, Fields?, object?]>([
  [
    '/kv/range',
    'KV/Range',
    { key },
    ['a'],
    [['a', 2, 3, 4, 'b']],
    { kvs: [{ key, create_revision: '2', mod_revision: '3', version: '4', value }] },
  ],
  [
    '/kv/range',
    'KV/Range',
    { key, range_end: value, limit: 5, revision: 6 },
    ['a', 'b', 5, 6],
    [[], 1],
    { kvs: [{}], more: true },
  ],
  ['/kv/put', 'KV/Put', { key, value }, ['a', 'b']],
  ['/kv/txn', 'KV/Txn', { compare: [{ key }] }, [[null, null, 'a']], [1], { succeeded: true }],
  ['/kv/deleterange', 'KV/DeleteRange', { key }, ['a']],
  ['/kv/compaction', 'KV/Compact', { revision: 300, physical: true }, [300, 1]],
  ['/cluster/member/list', 'Cluster/MemberList', { linearizable: true }, [1], [memberFields], { members: [member] }],
  [
    '/cluster/member/add',
    'Cluster/MemberAdd',
    { peerURLs: ['p'], isLearner: true },
    ['p', 1],
    [memberFields],
    { member },
  ],
  ['/cluster/member/update', 'Cluster/MemberUpdate', { ID: '7', peerURLs: ['p'] }, [7, 'p']],
  ['/cluster/member/remove', 'Cluster/MemberRemove', { ID: '7' }, [7]],
  ['/cluster/member/promote', 'Cluster/MemberPromote', { ID: '7' }, [7]],
  ['/auth/authenticate', 'Auth/Authenticate', user, ['u', 'p'], ['t'], { token: 't' }],
  ['/auth/user/add', 'Auth/UserAdd', user, ['u', 'p']],
  ['/auth/user/grant', 'Auth/UserGrantRole', { user: 'u', role: 'r' }, ['u', 'r']],
  ['/auth/user/delete', 'Auth/UserDelete', { name: 'u' }, ['u']],
  ['/auth/user/list', 'Auth/UserList', {}, []],
  ['/maintenance/status', 'Maintenance/Status', {}, [], statusFields, status],
  ['/maintenance/alarm', 'Maintenance/Alarm', { action: 'GET' }, [0], [[7, 2]], { alarms: [alarm] }],
  ['/maintenance/alarm', 'Maintenance/Alarm', { action: 'DEACTIVATE', ...alarm, alarm: 'NOSPACE' }, [2, 7, 1]],
  ['/maintenance/hashkv', 'Maintenance/HashKV', { revision: 8 }, [8], [5, 6], { hash: '5', compact_revision: '6' }],
  [
    '/maintenance/downgrade',
    'Maintenance/Downgrade',
    { action: 'ENABLE', version },
    [1, version],
    [version],
    { version },
  ],
  ['/maintenance/downgrade', 'Maintenance/Downgrade', { action: 'CANCEL' }, [2]],
  ['/maintenance/defragment', 'Maintenance/Defragment', {}, []],
  ['/maintenance/transfer-leadership', 'Maintenance/MoveLeader', { targetID: '7' }, [7]],
])('%s is %s, and encodes %j', async (path, name, body, sent, fields = [], answer = {}) => {
  const { calls } = grpcReplies(bytes([[11, 12, 13, 14], ...fields]));
  const response = await callEtcd({ address, version: '3.6.0', path, body, timeoutMs: 60_000 });
  expect(calls).toMatchObject([{ headers: { ':path': `/etcdserverpb.${name}` }, body: frame(bytes(sent)) }]);
  expect([response.status, JSON.parse(response.body)]).toEqual([200, { header, ...answer }]);
});

test('an unknown path is an error', () => {
  expect(() => getMethod('/kv/other')).toThrow(new RangeError('etcd has no method at /kv/other'));
});
