/** The cases that test/agent/duties/users/users.slow.test.ts does not set up with real etcd. */
import { expect, test } from '@jest/globals';
import type { AdoptionRecord } from '#model/record/adoption.ts';
import type { CertifiedClient } from '#model/security/clientCertificates.ts';
import { isOwnUser } from '#model/users/undoChanges.ts';
import { planUserChanges, type UserFacts } from '#model/users/userChanges.ts';
import { listObstaclesToAuth, listObstaclesToUsers, type RunningCluster } from '#model/users/userProblems.ts';
import { partly } from '../../../partly.ts';
import { certified } from '../../duties/users/usersWorld.ts';

const fit: RunningCluster = { clusterVersion: '3.5.0', transport: { settled: 'tls', moving: false }, adoption: null };
const deployedAt = '2026-12-02T00:00:00.000Z';
const empty: UserFacts = {
  declared: {},
  needsRoot: true,
  etcd: { users: [], roles: [], rolesOf: new Map(), permissionsOf: new Map() },
  passwords: new Map(),
};

test.each<[Partial<RunningCluster>, readonly string[]]>([
  [{}, []],
  [{ clusterVersion: '3.4.0', transport: { settled: 'plain', moving: false } }, ['without TLS', 'version is 3.4.0']],
  [{ transport: { settled: 'both', moving: false } }, ['without TLS']],
  [{ transport: { settled: 'tls', moving: true } }, ['without TLS']],
  [{ adoption: partly<AdoptionRecord>({ phase: 'joining' }) }, ['Complete the adoption']],
])('a cluster with %j has no declared users because of %j', (running, reasons) => {
  const texts = listObstaclesToUsers({ ...fit, ...running }).map(({ text }) => text);
  expect(texts).toEqual(reasons.map((reason) => expect.stringContaining(reason)));
});

test('auth waits while the CA of an adopted cluster is trusted', () => {
  const facts = { ...empty, clients: [], paused: null, deployedAt };
  expect(listObstaclesToAuth({ ...facts, trustsOldAuthority: false })).toEqual([]);
  expect(listObstaclesToAuth({ ...facts, trustsOldAuthority: true })).toMatchObject([{ heading: 'auth-waits' }]);
});

test.each<[string, Partial<CertifiedClient>, boolean]>([
  ['after the deployment', {}, true],
  ['before the deployment', { issuedAt: '2026-12-01T00:00:00.000Z' }, false],
  ['and confirmed', { dismissed: true }, false],
  ['without an older one', { validWithCommonName: false }, false],
])('a certificate for the gateway, issued %s: %j; auth waits: %s', (_when, more, waits) => {
  const renewed = { gateway: true, validWithCommonName: true, issuedAt: '2026-12-03T00:00:00.000Z' };
  const problems = listObstaclesToAuth({
    ...empty,
    declared: { patroni: { gateway: true } },
    etcd: { ...empty.etcd, users: ['patroni'], rolesOf: new Map([['patroni', ['etcd-appliance:created']]]) },
    passwords: new Map([['patroni', 'untested']]),
    clients: [certified('patroni', { ...renewed, ...more })],
    deployedAt,
    paused: null,
    trustsOldAuthority: false,
  });
  expect(problems.map(({ text }) => text)).toEqual(waits ? [expect.stringContaining('common name: patroni.')] : []);
});

test('auth waits for a gateway user that was made by hand, until the operator confirms its password', () => {
  const waits = (dismissed: boolean) =>
    listObstaclesToAuth({
      ...empty,
      deployedAt,
      paused: null,
      trustsOldAuthority: false,
      declared: { patroni: { gateway: true } },
      etcd: { ...empty.etcd, users: ['patroni'] },
      passwords: new Map([['patroni', 'untested']]),
      clients: [certified('patroni', { gateway: true, validWithCommonName: false, validForGateway: true, dismissed })],
    });
  expect([waits(false), waits(true)]).toMatchObject([[{ text: expect.stringContaining('made by hand') }], []]);
});

test.each([
  ['the agents, without a password', ['etcd-appliance:created'], [expect.stringContaining('no password: patroni')]],
  ['hand', [], []],
])('auth and a certificate for the gateway, whose user was made by %s', (_by, roles, waits) => {
  const etcd = { ...empty.etcd, users: ['patroni'], rolesOf: new Map([['patroni', roles]]) };
  const clients = [certified('patroni', { gateway: true, validWithCommonName: false, validForGateway: true })];
  const problems = listObstaclesToAuth({
    ...empty,
    etcd,
    clients,
    deployedAt,
    paused: null,
    trustsOldAuthority: false,
  });
  expect(problems.map(({ text }) => text)).toEqual(waits);
});

test('the agents have their access before any other user exists, so that auth by hand cannot lock them out', () => {
  const changes = planUserChanges({ ...empty, declared: { app: { root: true } } });
  const ofUsers = changes.filter((change) => 'user' in change);
  expect(ofUsers.slice(0, 2)).toEqual([
    { verb: 'addUser', user: 'etcd-appliance-agent' },
    { verb: 'grantRole', user: 'etcd-appliance-agent', role: 'root' },
  ]);
});

test.each([
  ['that the record has as created, without a mark', 'shop', false, 'passwords', true],
  ['that the record has as made by hand, with a mark', 'legacy', true, 'wasOff', false],
  ['that the record does not know, with a mark', 'unknown', true, 'wasOff', true],
  ['that was deleted, after auth was off', 'former', false, 'wasOff', true],
  ['that was deleted, if auth may have stayed on', 'former', false, 'passwords', false],
] as const)('a user %s', (_which, user, isMarked, distrust, isOwn) => {
  const noted = { revision: '1', entries: [{ user: 'shop' }, { user: 'legacy' }], unaccepted: [] };
  expect(isOwnUser({ created: ['shop', 'former'], noted, distrust }, user, isMarked)).toBe(isOwn);
});
