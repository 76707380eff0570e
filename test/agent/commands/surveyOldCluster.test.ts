import { fail } from 'node:assert';
import dns from 'node:dns';
import { beforeEach, expect, jest, test } from '@jest/globals';
import { presentToEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import { surveyOldCluster } from '../../../agent/commands/surveyOldCluster.ts';
import { replace } from '../../fakes/builtins.ts';
import { deadlines, useTimersWithSleep } from '../../fakes/time.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { createTestAuthority } from '../../tasks/certificates/testAuthority.ts';
import { listing } from '../clients/aws/listings.ts';
import { startEtcdStub } from '../etcdStub.ts';
import { contextWith, failing } from './fakeMember.ts';

beforeEach(useTimersWithSleep);

/** By path: the body, or a status. Other paths return 404. */
type Answers = Record<string, object | string | number | ((token: unknown) => object)>;
const v2 = { '/v2/stats/self': {}, '/v2/keys/_upgrade_lock': { node: { value: 'i-old' } } };

const trust = async () => ({ authorities: '', chain: '' });

async function secured() {
  jest.setSystemTime(jest.getRealSystemTime());
  const authority = await createTestAuthority();
  const instance = { instanceId: 'i-00000001', address: '127.0.0.1', domain: 'etcd.etcd.internal' };
  const [server, client] = [await authority.issue('server', instance), await authority.issue('client', instance)];
  const identity = { ...client, authorities: authority.certificate };
  presentToEtcd(identity);
  onTestFinished(() => presentToEtcd(null));
  return { identity, server: { cert: server.certificate, key: server.key } };
}

/** Starts an old member for each element. Each serves both ports on one, and its clock is 7 s ahead. */
async function surveyed(each: Answers[], parts: object = {}, { isSecure = false, host = '127.0.0.1', more = {} } = {}) {
  const tls = isSecure ? await secured() : undefined;
  const urls: string[] = [];
  for (const own of each) {
    const answer: Parameters<typeof startEtcdStub>[1] = (path, _, { request, response }) => {
      const members = urls.map((url, n) => ({ ID: `${11 - n}`, name: `o${n}`, peerURLs: [url], clientURLs: [url] }));
      const answers: Answers = {
        '/version': { etcdserver: '3.5.36', etcdcluster: '3.4.0' },
        '/cluster/member/list': { header: { cluster_id: '255' }, members },
        '/kv/range': {},
        '/maintenance/status': { dbSize: '4096', errors: ['memberID:1 alarm:NOSPACE', 'memberID:2 alarm:NOSPACE'] },
        '/metrics': 'process_resident_memory_bytes 5e+07',
        ...own,
      };
      response.setHeader('date', path === '/metrics' && own[path] ? '' : new Date(Date.now() + 7_000).toUTCString());
      const known = answers[path] ?? 404;
      if (typeof known === 'number') throw new Error('refused', { cause: known });
      return typeof known === 'function' ? known(request.headers.token) : known;
    };
    urls.push(
      `${tls ? 'https' : 'http'}://${(await startEtcdStub(1, answer, tls?.server)).replace('127.0.0.1', host)}`,
    );
  }
  const context = contextWith({
    record: { settings: async () => ({ adopt: { endpoints: urls }, ...more }) },
    transport: { trustOldCluster: async () => {}, peerIdentity: () => tls?.identity ?? fail() },
    oldAccess: { trust, credentials: async () => ({ token: 'root' }) },
    install: async () => 'etcd',
    ...parts,
  });
  return { urls, found: await surveyOldCluster(context) };
}

test.each(['127.0.0.1', 'old.example.org'])('the survey describes the old cluster at %s', async (host) => {
  const own = { address: '127.0.0.1', family: 4 };
  deadlines();
  replace(dns, 'lookup', (_name: string, _how: object, done: () => void) => process.nextTick(done, null, [own]));
  replace(dns.promises, 'lookup', async (name: string, family: number) => (name === host && family === 4 ? own : null));
  jest.setSystemTime(100_200);
  const { urls, found } = await surveyed([v2, {}], {}, { host });
  const state = {
    version: '3.5.36',
    clusterVersion: '3.4.0',
    clusterId: 'ff',
    readProblem: '',
    listed: ['a', 'b'],
    alarms: ['NOSPACE'],
    databaseBytes: 4_096,
    residentBytes: 50_000_000,
    clockAheadMs: 7_300,
  };
  expect(found).toEqual({
    address: '127.0.0.1',
    releaseProblem: '',
    servesV2: true,
    lockValue: 'i-old',
    users: 'none',
    endpoints: urls.map((url) => ({ url, problem: '', clusterId: 'ff' })),
    members: urls.map((url, n) => ({
      id: 'ba'[n],
      name: `o${n}`,
      peerUrls: [url],
      isLearner: false,
      address: new URL(url).host,
      ipv4: '127.0.0.1',
      clientProblem: '',
      peerProblem: '',
      state,
    })),
    oldNames: { records: [], problem: '' },
  });
});

test('the survey has the limits that a member shows, and no other part of its command line', async () => {
  const { found } = await surveyed([
    {
      '/metrics': 'etcd_server_quota_backend_bytes 8.589934592e+09\netcd_debugging_mvcc_compact_revision 7',
      '/debug/vars': { cmdline: ['etcd', '--key-file=/secret', '--max-txn-ops=500'] },
    },
  ]);
  expect(found.members[0]?.state).toMatchObject({ quotaBytes: 2 ** 33, isCompacted: true, flags: ['max-txn-ops=500'] });
});

test('members that fail are reported with their errors, and the others are surveyed', async () => {
  const failsPartly = { '/kv/range': 503, '/maintenance/status': 503, '/metrics': 503 };
  const { found } = await surveyed([{ '/version': 503 }, failsPartly]);
  const problem = expect.stringContaining('refused');
  const unknown = { readProblem: problem, alarms: [], databaseBytes: 0, residentBytes: 0, clockAheadMs: 0 };
  expect(found).toMatchObject({ users: 'none', servesV2: false, lockValue: null });
  expect(found.endpoints).toMatchObject([{ problem, clusterId: '' }, { problem: '' }]);
  expect(found.members).toMatchObject([{ clientProblem: problem, peerProblem: '', state: null }, { state: unknown }]);
});

test('nothing is installed if no endpoint answers', async () => {
  const { found } = await surveyed([{ '/version': 503 }], { install: failing('no release') });
  expect(found).toMatchObject({ members: [], releaseProblem: '', servesV2: false, lockValue: null, users: 'none' });
});

test('the lock key is not read if the v2 API has users', async () => {
  const { found } = await surveyed([{ ...v2, '/v2/auth/enable': { enabled: true } }]);
  expect(found).toMatchObject({ servesV2: true, lockValue: null, users: 'v2' });
});

const denied = () => fail('permission denied');
const onlyRoot = (token: unknown) => (token === 'root' ? {} : denied());
const withoutSecret = { oldAccess: { trust, credentials: failing('no credentials') } };

test.each<[string, boolean, Answers[string], object, object]>([
  ['with TLS and their user', true, {}, withoutSecret, { users: 'withAgent' }],
  ['with TLS and without their user', true, onlyRoot, {}, { users: 'withoutAgent' }],
  ['without TLS', false, denied, withoutSecret, { users: 'withoutAgent' }],
  ['that rejects the credentials', true, denied, {}, { endpoints: [{ problem: expect.stringMatching(/user\/list/) }] }],
])('the agents recognize a cluster with auth %s', async (_, isSecure, list, parts, expected) => {
  const { found } = await surveyed([{ '/kv/range': onlyRoot, '/auth/user/list': list }], parts, { isSecure });
  expect(found).toMatchObject(expected);
  expect(found.members.filter(({ peerProblem, state }) => peerProblem !== '' || state === null)).toEqual([]);
});

test('a cluster with TLS and without auth needs no credentials', async () => {
  expect((await surveyed([{}], withoutSecret, { isSecure: true })).found.members).toMatchObject([
    { clientProblem: '' },
  ]);
});

test.each([
  [1_499, '3.4.45 is unavailable'],
  [1_500, 'etcd 3.4.45 is still being installed'],
])('the survey waits 1.5 s for the lowest release: after %i ms, %s', async (ms, releaseProblem) => {
  const install = (version: string) =>
    new Promise((_, reject) => {
      setTimeout(reject, ms, new Error(`${version} is unavailable`));
      void jest.advanceTimersByTimeAsync(ms);
    });
  const { found } = await surveyed([{}, { '/version': { etcdserver: '3.4.45' } }], { install });
  expect(found.releaseProblem).toBe(releaseProblem);
});

test('the survey has the records of the old names, or 300 characters of the error', async () => {
  const sets = ['etcd-server.v1.org.', 'www.v1.org.'].map((name) => ({ name, type: 'A', ttlSeconds: 5, values: [] }));
  const route53 = jest.fn(async () => listing(sets));
  const more = { legacyNames: { hostedZoneId: 'Z1', domain: 'v1.org' } };
  const read = async () => (await surveyed([], { aws: { call: route53 } }, { more })).found.oldNames;
  expect(await read()).toMatchObject({ records: [{ name: 'etcd-server.v1.org.' }], problem: '' });
  expect(route53).toHaveBeenCalledWith(
    'route53',
    'ListResourceRecordSets',
    expect.objectContaining({ HostedZoneId: 'Z1' }),
  );
  route53.mockRejectedValue(new Error(` a${'b'.repeat(300)}`));
  expect(await read()).toEqual({ records: [], problem: `a${'b'.repeat(299)}` });
});

test.each([
  ['does not have the setting adopt', { record: { settings: async () => null } }],
  ['no secret', { transport: { trustOldCluster: failing('no secret') } }],
])('the preflight fails with: %s', async (text, parts) => {
  const fault = { name: 'PreflightFailed', message: expect.stringContaining(text) };
  await expect(surveyed([], parts)).rejects.toMatchObject(fault);
});

test('a member that answers reads, but not its alarms and size, has a problem', async () => {
  const { found } = await surveyed([{ '/maintenance/status': 503 }]);
  expect(found.members[0]?.state?.readProblem).toContain('refused');
});
