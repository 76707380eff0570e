/** Declared users in real etcd. The tests of a release build on each other. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { LockRecord } from '#model/record/record.ts';
import { type DeclaredUsers, passwordSecretName } from '#model/users/declaredUsers.ts';
import { planUserChanges } from '#model/users/userChanges.ts';
import { currentReleases, newest } from '../../../etcdVersions.ts';
import { isAll, testInAll } from '../../../inAll.ts';
import { expectLabelled } from '../../../jest/expectations.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { partly } from '../../../partly.ts';
import { base64, startUsersBench, type UsersBench } from './usersBench.ts';
import { certified } from './usersWorld.ts';

const users: DeclaredUsers = {
  shop: { readWrite: ['/shop/', '/läden'], read: ['/config/', '/shop/'] },
  kube: { root: true },
  patroni: { readWrite: ['/service/'], gateway: true },
  legacy: { readWrite: ['/legacy/'], root: true, gateway: true },
};
const denied = 'etcdserver: permission denied';
const lock = partly<LockRecord>({ holder: 'an-upgrade', purpose: 'upgrade' });

describe.each(isAll ? currentReleases : [newest])('etcd %s', (version) => {
  let bench: UsersBench;
  beforeAll(async () => {
    bench = await startUsersBench(version);
  }, 180_000);
  afterAll(() => bench.stop());

  const setSecret = (user: string, password: string) => bench.world.setSecret(user, password);
  const put = async (user: string, key: string) =>
    (await bench.call('/kv/put', { key: base64(key) }, await bench.identityOf(user))).message ?? 'ok';
  const get = async (user: string, key: string) =>
    (await bench.call('/kv/range', { key: base64(key) }, await bench.identityOf(user))).message ?? 'ok';
  const login = async (name: string, password: string): Promise<string | undefined> =>
    (await bench.callGateway('/auth/authenticate', { name, password })).token;
  const rolesOf = async (name: string) => (await bench.call('/auth/user/get', { name })).roles;
  const allUsers = async () => (await bench.call('/auth/user/list', {})).users ?? [];
  const isOn = async () => (await bench.etcd.status()).enabled;

  test('without the settings, and on a follower, nothing changes', async () => {
    expect(await bench.round()).toEqual([]);
    bench.world.settings = { users, auth: true };
    await bench.duty(false);
    expect([await allUsers(), await isOn()]).toEqual([[], false]);
  });

  test('users are created without auth, also under the lock, and a missing secret delays only its password', async () => {
    await bench.call('/auth/role/add', { name: 'old' });
    for (const name of ['legacy', 'other']) {
      await bench.call('/auth/user/add', { name, password: 'by-hand' });
      await bench.call('/auth/user/grant', { user: name, role: 'old' });
    }
    setSecret('legacy', 'generated-and-unused');
    Object.assign(bench.world, { settings: { users }, lock });
    expect(await bench.round()).toEqual([expect.stringContaining('etcd-test/users/patroni/password cannot be used')]);
    expect(await allUsers()).toEqual(['etcd-appliance-agent', 'kube', 'legacy', 'other', 'patroni', 'shop']);
    expect(await isOn()).toBe(false);
  });

  test('auth waits for certificates without a user, for passwords, for the lock, and for an unknown list', async () => {
    const { world } = bench;
    world.settings = { users, auth: true };
    const ended = certified('ended', { state: 'ended', validWithCommonName: false });
    const unaffected = [certified('other'), certified('root'), certified('gone', { dismissed: true }), ended];
    const affected = ['billing', 'cron', 'patroni'].map((name) => certified(name));
    world.clients = [...unaffected, ...affected, certified('shop', { gateway: true })];
    expect((await bench.round()).slice(1)).toEqual([
      expect.stringContaining('have no user: billing, cron.'),
      expect.stringContaining('gateway users: patroni.'),
      expect.stringContaining('have no password: shop.'),
      expect.stringContaining('are unknown: patroni.'),
      expect.stringContaining('an-upgrade holds the lock'),
    ]);
    setSecret('patroni', 'stale-before-auth');
    world.lock = null;
    world.clients = new Error('DynamoDB does not answer');
    for (let round = 0; round < 3; round++) await expect(bench.round()).rejects.toThrow('DynamoDB');
    expect(bench.reports.all()).toMatchObject([{ heading: 'users-not-applied' }]);
    expect(await isOn()).toBe(false);
  });

  test('auth is enabled while clients write to both members without a failure', async () => {
    setSecret('patroni', 'first-password');
    bench.world.clients = [certified('shop'), certified('patroni', { gateway: true, validWithCommonName: true })];
    const shop = await bench.identityOf('shop');
    const answers: string[] = [];
    let writing = true;
    const writers = [...bench.addresses, ...bench.addresses].map(async (address) => {
      while (writing) answers.push((await bench.call('/kv/put', { key: base64('/shop/a') }, shop, address)).message);
    });
    await bench.round().finally(() => {
      writing = false;
    });
    await Promise.all(writers);
    expect([await isOn(), new Set(answers)]).toEqual([true, new Set([undefined])]);
  });

  test('each user has its prefixes and no more', async () => {
    const keys = ['/shop/a', '/läden', '/lädenÿ', '/shop', '/shop0', '/lädeo', '/config/a'];
    expect(await Promise.all(keys.map((key) => put('shop', key)))).toEqual(keys.map((_, i) => (i < 3 ? 'ok' : denied)));
    expect([await get('shop', '/config/a'), await get('shop', '/service/a')]).toEqual(['ok', denied]);
    const compact = async (user: string) => bench.call('/kv/compaction', { revision: 1 }, await bench.identityOf(user));
    expect([(await compact('shop')).message, (await compact('kube')).message]).toEqual([denied, undefined]);
    expect(await put('root', '/anything')).toBe('ok');
    const anonymous = async (headers: object) =>
      (await bench.callGateway('/kv/put', { key: base64('/service/a') }, headers)).message;
    expect([await anonymous({}), await anonymous({ accept: '*/*' })]).toEqual([
      denied,
      'etcdserver: user name is empty',
    ]);
    const authorization = await login('patroni', 'first-password');
    const putAsPatroni = (key: string) => bench.callGateway('/kv/put', { key: base64(key) }, { authorization });
    expect(await putAsPatroni('/service/a')).toHaveProperty('header');
    expect(await putAsPatroni('/shop/a')).toMatchObject({ message: denied });
  });

  test('a user made by hand keeps its password and roles, and its unused secret is reported', async () => {
    const [unused, undeclared] = await bench.round();
    expect(unused).toContain('the user legacy was made by hand');
    expect(undeclared).toMatch(/the user other has the role old.*the password of the user other is unverified/);
    bench.world.accept();
    expect(await login('legacy', 'by-hand')).toBeDefined();
    expect([await rolesOf('legacy'), await rolesOf('other')]).toEqual([expect.arrayContaining(['old']), ['old']]);
    setSecret('legacy', 'by-hand');
    expect(await bench.round()).toEqual([]);
  });

  test('a new leader changes nothing if everything matches, so tokens stay valid', async () => {
    const [before, authorization] = [await bench.etcd.status(), await login('patroni', 'first-password')];
    await bench.duty(false);
    await bench.round();
    expect(await bench.etcd.status()).toEqual(before);
    expect(await bench.callGateway('/kv/put', { key: base64('/service/a') }, { authorization })).toHaveProperty(
      'header',
    );
  });

  test('changes by hand to what the agents made are undone', async () => {
    const role = 'etcd-appliance:user:shop';
    await bench.call('/auth/user/delete', { name: 'kube' });
    await bench.call('/auth/user/changepw', { name: 'patroni', password: 'changed' });
    await bench.call('/auth/role/grant', { name: role, perm: { permType: 'READWRITE', key: base64('/config/') } });
    const config = { permType: 'WRITE', key: base64('/config/'), range_end: base64('/config0') };
    await bench.call('/auth/role/grant', { name: role, perm: config });
    await bench.round().catch(() => bench.round());
    expect([await put('kube', '/a'), await get('shop', '/config/a')]).toEqual(['ok', 'ok']);
    expect([await put('shop', '/config/'), await put('shop', '/config/a')]).toEqual([denied, denied]);
    expect(await login('patroni', 'first-password')).toBeDefined();
  });

  test('what a client gives itself while auth is off is undone, also if it turns auth on again itself', async () => {
    const shop = await bench.identityOf('shop');
    await bench.etcd.switchTo(false);
    await bench.call('/auth/user/grant', { user: 'shop', role: 'root' }, shop);
    const taken = ['root', 'etcd-appliance-agent', 'kube', 'patroni'];
    for (const name of taken) await bench.call('/auth/user/changepw', { name, password: 'of-shop' }, shop);
    await bench.call('/auth/enable', {}, shop);
    expect([await isOn(), await put('shop', '/a')]).toEqual([true, 'ok']);
    expect(await bench.round()).toEqual([expect.stringContaining('the password of the user other is unverified')]);
    expect([await put('shop', '/a'), await put('shop', '/shop/a')]).toEqual([denied, 'ok']);
    for (const name of taken) expectLabelled(await login(name, 'of-shop'), name).toBeUndefined();
    bench.world.accept();
    expect(await bench.round()).toEqual([]);
  });

  test("the operator's passwords are not doubted while auth stays on", async () => {
    for (const name of ['root', 'other']) await bench.call('/auth/user/changepw', { name, password: 'by-hand' });
    expect([await bench.round(), await login('root', 'by-hand')]).toEqual([[], expect.any(String)]);
  });

  test('a new password in the secret is applied, and an invalid one is not', async () => {
    setSecret('patroni', 'second-password');
    await bench.round();
    expect(await login('patroni', 'first-password')).toBeUndefined();
    bench.world.secrets.set(passwordSecretName('test', 'patroni'), 'third-password');
    const problems = await bench.round();
    expect(problems).toEqual([expect.stringContaining('allowed: a JSON object with a password')]);
    expect(await login('patroni', 'second-password')).toBeDefined();
    expect(JSON.stringify([bench.world.written, problems])).not.toMatch(/(first|second|third)-password|by-hand/);
  });

  test('what is no longer declared is taken back, and only that', async () => {
    await bench.call('/auth/user/grant', { user: 'other', role: 'root' });
    bench.world.settings = { users: { shop: { read: ['/shop/'] }, patroni: {}, other: { root: true } } };
    expect(await bench.round()).toEqual([]);
    expect([await put('shop', '/shop/a'), await get('shop', '/shop/a')]).toEqual([denied, 'ok']);
    expect(await login('patroni', 'second-password')).toBeUndefined();
    expect([await rolesOf('legacy'), await login('legacy', 'by-hand')]).toEqual([['old'], expect.any(String)]);

    // As after the rollback of the deployment that added both settings.
    bench.world.settings = {};
    await bench.round();
    expect(await get('shop', '/shop/a')).toBe('ok');

    bench.world.settings = { users: {} };
    await bench.round();
    expect(await allUsers()).toEqual(['etcd-appliance-agent', 'legacy', 'other', 'root']);
    expect([await rolesOf('other'), await isOn()]).toEqual([['old', 'root'], true]);
  });

  test('after a crash at any change, a declaration can be completed or withdrawn without a trace', async () => {
    const declared = { app: { read: ['/app/'], root: true, gateway: true }, legacy: { root: true } };
    const passwords = new Map([['app', 'of-app']]);
    /** Decides again after each change, as a new agent would. @returns the number of changes */
    async function change(to: DeclaredUsers, most = 100): Promise<number> {
      for (let done = 0; ; done++) {
        const etcd = await bench.etcd.readUsers(to);
        const state = etcd.users.includes('app') && (await bench.etcd.accepts('app', 'of-app')) ? 'fits' : 'differs';
        const [next] = planUserChanges({ declared: to, needsRoot: true, etcd, passwords: new Map([['app', state]]) });
        if (next === undefined || done === most) return done;
        await bench.etcd.change(next, passwords);
      }
    }
    const before = [await bench.etcd.readUsers(declared), await rolesOf('legacy')];
    const all = await change(declared);
    expect([await login('app', 'of-app'), await put('legacy', '/a')]).toEqual([expect.any(String), 'ok']);
    for (let crashAt = all; crashAt > 0; crashAt--) {
      await change({});
      expect([await bench.etcd.readUsers(declared), await rolesOf('legacy')]).toEqual(before);
      if (!isAll || version !== newest) break;
      await change(declared, crashAt - 1);
    }
  });

  test('auth false disables auth, also under the lock', async () => {
    Object.assign(bench.world, { settings: { auth: false }, lock });
    expect([await bench.round(), await isOn()]).toEqual([[], false]);
  });
});

testInAll('a running etcd 3.4 gets no users, and is reported', async () => {
  const bench = await startUsersBench('3.4.15');
  onTestFinished(bench.stop);
  bench.world.settings = { users, auth: true };
  expect(await bench.round()).toEqual([expect.stringContaining('the cluster version is 3.4.0')]);
  expect(await bench.call('/auth/user/list', {})).toEqual({ header: expect.anything() });
});
