/** Which changes of the users make the members restart, and what a restore brings back. With a model of etcd's auth. */
import { beforeEach, describe, expect, test } from '@jest/globals';
import type { DeclaredUsers } from '#model/users/declaredUsers.ts';
import type { KeyPermission, UserChange } from '#model/users/userChanges.ts';
import { type AuthRig, agentUser, createAuthModel, onPrefix } from './authModel.ts';
import { roundMs, startUsersAgent } from './usersAgent.ts';
import { certified, createUsersWorld, type UsersWorld } from './usersWorld.ts';

let world: UsersWorld;
let rig: AuthRig;
let agent: ReturnType<typeof startUsersAgent>;

beforeEach(() => {
  [world, rig] = [createUsersWorld(), createAuthModel()];
  world.setSecret('patroni', 'first');
  agent = startUsersAgent(world, rig);
});

const restarts = () => world.access?.withdrawals ?? 0;
const isOn = async () => (await rig.as(agentUser).status()).enabled;
const grant = (user: string, role: string): UserChange => ({ verb: 'grantRole', user, role });

function deploy(settings: UsersWorld['settings']): Promise<readonly string[]> {
  world.settings = settings;
  return agent.round();
}

async function byHand(...changes: readonly UserChange[]): Promise<void> {
  for (const change of changes) await rig.as('root').change(change, new Map());
}

async function enableByHand(): Promise<void> {
  for (const user of ['root', agentUser]) await byHand({ verb: 'addUser', user }, grant(user, 'root'));
  await rig.as('root').switchTo(true);
}

describe('the members restart', () => {
  const users = { shop: { readWrite: ['/shop/'] }, kube: { root: true }, patroni: { gateway: true } };
  const { shop: _, ...withoutShop } = users;

  test.each<[string, DeclaredUsers, number]>([
    ['a removed user', withoutShop, 1],
    ['a narrower prefix', { ...users, shop: { readWrite: ['/shop/a/'] } }, 1],
    ['a prefix instead of root', { ...users, kube: { readWrite: ['/registry/'] } }, 1],
    ['a password that is no longer valid', { ...users, patroni: {} }, 1],
    ['a new user', { ...users, app: { read: ['/app/'] } }, 0],
    ['a wider prefix', { ...users, shop: { readWrite: ['/sh'] } }, 0],
    ['a prefix that stays readable', { ...users, shop: { read: ['/shop/'] } }, 0],
  ])('only if access ends: %s', async (_what, later, expected) => {
    await deploy({ users, auth: true });
    const before = restarts();
    await deploy({ users: later, auth: true });
    await agent.round();
    expect(restarts() - before).toBe(expected);
  });

  test('once when auth goes on, and not while it is off', async () => {
    await deploy({ users, auth: false });
    await deploy({ users: withoutShop, auth: false });
    expect(restarts()).toBe(0);
    await deploy({ users, auth: true });
    agent = startUsersAgent(world, rig);
    await agent.round();
    expect(restarts()).toBe(1);
  });

  test.each([true, undefined])('after auth was off between two rounds, with the setting %s', async (auth) => {
    await deploy({ users, auth: true });
    await deploy({ users, ...(auth && { auth }) });
    const before = restarts();
    await rig.as('root').switchTo(false);
    await rig.as('root').switchTo(true);
    await agent.round();
    expect(restarts() - before).toBe(1);
  });

  test('for a new password of a gateway user', async () => {
    await deploy({ users, auth: true });
    const before = restarts();
    world.setSecret('patroni', 'second');
    world.nowMs += 60_000;
    await agent.round();
    expect(restarts() - before).toBe(1);
  });

  test.each(['change', 'audit', 'replaceAuth'])('although the agent dies at its call %s', async (call) => {
    await deploy({ users, auth: true });
    const before = restarts();
    world.beforeCall = async (name) => (name === call ? Promise.reject(new Error('killed')) : null);
    await expect(deploy({ users: withoutShop, auth: true })).rejects.toThrow('killed');
    world.beforeCall = async () => {};
    agent = startUsersAgent(world, rig);
    await agent.round();
    expect([restarts() - before, await rig.as('shop').may('read', '/shop/a')]).toEqual([1, false]);
  });
});

describe.each([true, undefined])('a change by hand, with the setting auth %s,', (auth) => {
  const permit = (role: string, type: KeyPermission['permType'], prefix: string): UserChange => ({
    verb: 'grantPermission',
    role,
    permission: onPrefix(type, prefix),
  });
  const forbid = (role: string, prefix: string): UserChange => ({
    verb: 'revokePermission',
    role,
    permission: onPrefix('READ', prefix),
  });
  const addReader = (user: string): UserChange[] => [{ verb: 'addUser', user }, grant(user, 'reads')];
  const remove = (user: string): UserChange => ({ verb: 'deleteUser', user });
  const fromTo = (key: string, end: string): UserChange => ({
    verb: 'grantPermission',
    role: 'reads',
    permission: { permType: 'READ', key: btoa(key), range_end: btoa(end) },
  });
  let before: number;

  async function runFor(minutes: number): Promise<void> {
    for (let ms = 0; ms < minutes * 60_000; ms += roundMs) await agent.round();
  }

  beforeEach(async () => {
    await enableByHand();
    await byHand(...['reads', 'wide', 'writes', 'unused'].map((role): UserChange => ({ verb: 'addRole', role })));
    await byHand(permit('reads', 'READWRITE', '/a/b/'), permit('wide', 'READ', '/a/'));
    await byHand(permit('writes', 'WRITE', '/w/'), permit('unused', 'READ', '/u/'));
    await byHand(...addReader('reader'), ...addReader('both'), grant('both', 'wide'));
    for (const [user, role] of Object.entries({ writer: 'writes', admin: 'root' }))
      await byHand({ verb: 'addUser', user }, grant(user, role));
    await deploy(auth ? { auth } : {});
    world.accept();
    await agent.round();
    before = restarts();
  });

  test.each<[string, number, UserChange[]]>([
    ['a deleted user', 1, [remove('reader')]],
    ['a deleted role', 1, [{ verb: 'deleteRole', role: 'wide' }]],
    ['a revoked role', 1, [{ verb: 'revokeRole', user: 'reader', role: 'reads' }]],
    ['a revoked root', 1, [{ verb: 'revokeRole', user: 'admin', role: 'root' }]],
    ['a revoked permission', 1, [forbid('reads', '/a/b/')]],
    ['a permission that now only writes', 1, [permit('reads', 'WRITE', '/a/b/')]],
    ['two ranges with a gap', 1, [fromTo('/a/b/', '/a/b/m'), fromTo('/a/b/n', '/a/b0'), forbid('reads', '/a/b/')]],
    ['a replaced password', 1, [{ verb: 'discardPassword', user: 'reader' }]],
    ['a user that came and went between two checks', 1, [...addReader('brief'), remove('brief')]],
    ['a user that was made again', 1, [remove('reader'), ...addReader('reader')]],
    ['a password beside a harmless deletion', 1, [remove('writer'), { verb: 'discardPassword', user: 'reader' }]],
    ['a new user', 0, addReader('new')],
    ['the same grants again', 0, [permit('wide', 'READ', '/a/'), permit('unused', 'READ', '/u/')]],
    ['a permission that now only reads', 0, [forbid('reads', '/a/b/'), permit('reads', 'READ', '/a/b/')]],
    ['a role whose keys another one has', 0, [{ verb: 'revokeRole', user: 'both', role: 'reads' }]],
    ['two ranges that meet', 0, [fromTo('/a/b/', '/a/b/m'), fromTo('/a/b/m', '/a/b0'), forbid('reads', '/a/b/')]],
    ['a deleted user that only wrote', 0, [remove('writer')]],
    ['a deleted role without users', 0, [{ verb: 'deleteRole', role: 'unused' }]],
  ])('such as %s, causes %i rounds of restarts', async (_what, expected, changes) => {
    await byHand(...changes);
    await agent.round();
    expect(restarts() - before).toBe(expected);
    await runFor(10);
    expect(restarts() - before).toBe(expected);
  });

  test.each(['replaceAccess', 'replaceAuth'])('counts although the agent dies at its call %s', async (call) => {
    await byHand(remove('reader'));
    world.beforeCall = async (name) => {
      if (name !== call) return null;
      world.beforeCall = () => Promise.reject(new Error('killed'));
      throw new Error('killed');
    };
    await expect(agent.round()).rejects.toThrow('killed');
    world.beforeCall = async () => {};
    agent = startUsersAgent(world, rig);
    await runFor(10);
    expect(restarts() - before).toBe(1);
  });

  test('counts while a client changes the users during each read', async () => {
    let added = 0;
    world.beforeCall = async (name) => name === 'readAllUsers' && byHand({ verb: 'addUser', user: `new-${added++}` });
    const fail = async (minutes: number) => {
      for (let ms = 0; ms < minutes * 60_000; ms += roundMs) await agent.round().catch(() => {});
    };
    await byHand({ verb: 'addUser', user: 'first' });
    await fail(3);
    expect(restarts() - before).toBe(0);
    await byHand(remove('reader'));
    await fail(1);
    expect(restarts() - before).toBe(1);
  });

  test('does not wait long after a few others', async () => {
    for (const user of ['reader', 'both', 'admin']) {
      const counted = restarts();
      await byHand(remove(user));
      await runFor(5);
      expect(restarts()).toBe(counted + 1);
    }
  });

  test('every ten seconds for a day causes at most 30 rounds, and delays no withdrawal by the settings', async () => {
    const settings = (users: DeclaredUsers) => ({ ...(auth && { auth }), users });
    await deploy(settings({ shop: { read: ['/shop/'] } }));
    const roundsAtMs = [world.nowMs];
    for (let tenant = 0; tenant < 8_640; tenant++) {
      for (const changes of [addReader(`tenant-${tenant}`), [remove(`tenant-${tenant}`)]]) {
        const counted = restarts();
        await byHand(...changes);
        await agent.round();
        if (restarts() === counted) continue;
        roundsAtMs.push(world.nowMs);
        // The leadership moves with each round.
        agent = startUsersAgent(world, rig);
      }
    }
    const longestMs = Math.max(...roundsAtMs.map((atMs, at) => (roundsAtMs[at + 1] ?? world.nowMs) - atMs));
    expect(longestMs).toBeLessThanOrEqual(61 * 60_000);
    await runFor(61);
    expect(restarts() - before).toBeLessThanOrEqual(30);
    expect(world.access?.byHand?.waiting).toBeUndefined();

    await byHand(remove('both'));
    await runFor(10);
    const counted = restarts();
    await byHand(remove('reader'));
    await runFor(10);
    expect([restarts(), world.access?.byHand?.waiting]).toEqual([counted, ['reader']]);
    await deploy(settings({ shop: { read: ['/shop/a/'] } }));
    expect(restarts()).toBe(counted + 1);
    await runFor(61);
    expect(restarts()).toBe(counted + 1);
  }, 120_000);
});

test('a declared prefix that a role by hand keeps readable is removed without a restart', async () => {
  await deploy({ users: { shop: { read: ['/shop/'] } }, auth: true });
  const permission = onPrefix('READ', '/shop/');
  await byHand({ verb: 'addRole', role: 'own' }, { verb: 'grantPermission', role: 'own', permission });
  await byHand(grant('shop', 'own'));
  const before = restarts();
  await deploy({ users: { shop: {} }, auth: true });
  expect([restarts() - before, world.access?.granted]).toEqual([0, { shop: {} }]);
});

describe.each([true, undefined])('a restore with the setting auth %s', (auth) => {
  const permission = onPrefix('READWRITE', '/extra/');
  const mayUse = (user: string) =>
    Promise.all([rig.as(user).may('read', '/extra/a'), rig.as(user).may('write', '/extra/a')]);
  let beforeAuth: () => Promise<void>;
  let withAllRights: () => Promise<void>;

  async function restore(data: () => Promise<void>): Promise<readonly string[]> {
    await data();
    world.noteRestore();
    await agent.secureRestored();
    agent = startUsersAgent(world, rig);
    return agent.round();
  }

  beforeEach(async () => {
    beforeAuth = await rig.backUp();
    await enableByHand();
    await byHand({ verb: 'addRole', role: 'extra' }, { verb: 'grantPermission', role: 'extra', permission });
    for (const [user, role] of Object.entries({ former: 'root', stays: 'extra', moved: 'extra' }))
      await byHand({ verb: 'addUser', user }, grant(user, role));
    await deploy(auth ? { auth } : {});
    withAllRights = await rig.backUp();
    await byHand({ verb: 'deleteUser', user: 'former' }, { verb: 'revokeRole', user: 'moved', role: 'extra' });
    await byHand({ verb: 'grantPermission', role: 'extra', permission: { ...permission, permType: 'READ' } });
    await agent.round();
  });

  test('to a time before auth has auth on, and restarts no member', async () => {
    const before = restarts();
    await restore(beforeAuth);
    expect([await isOn(), await mayUse('stranger'), restarts()]).toEqual([true, [false, false], before]);
  });

  test('gives back no right that was taken back, until the operator accepts it', async () => {
    const problems = await restore(withAllRights);
    expect(problems).toContainEqual(expect.stringMatching(/former.*root/));
    expect(await Promise.all(['former', 'moved', 'stays'].map(mayUse))).toEqual([
      [false, false],
      [false, false],
      [true, false],
    ]);
    world.accept();
    expect(await agent.round()).toEqual([]);
    expect((await Promise.all(['former', 'moved', 'stays'].map(mayUse))).flat()).not.toContain(false);
  });

  test('keeps those rights revoked for good if the operator says so, also when it is repeated', async () => {
    await restore(withAllRights);
    await agent.secureRestored();
    expect(await restore(withAllRights)).toContainEqual(expect.stringMatching(/former.*root/));
    world.accept('withoutSuspended');
    expect([await agent.round(), await mayUse('former')]).toEqual([[], [false, false]]);
  });

  test('can be undone without a lock-out', async () => {
    const newest = await rig.backUp();
    await restore(beforeAuth);
    await restore(newest);
    expect(await mayUse('stays')).toEqual([true, false]);
  });
});

test('auth that was on by hand does not count as the first time of the setting', async () => {
  await enableByHand();
  await deploy({});
  await rig.as('root').switchTo(false);
  await agent.round();
  world.clients = [certified('unknown')];
  expect([await deploy({ auth: true }), await isOn()]).toEqual([[expect.stringContaining('unknown')], false]);
});
