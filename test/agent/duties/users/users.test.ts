/** The duty for users against a model of etcd's auth store: what happens after auth was off. */
import { beforeEach, describe, expect, test } from '@jest/globals';
import type { LockRecord, TransportRecord } from '#model/record/record.ts';
import { describeDifference, listDifferences } from '#model/users/differences.ts';
import type { UserChange } from '#model/users/userChanges.ts';
import { expectLabelled } from '../../../jest/expectations.ts';
import { partly } from '../../../partly.ts';
import { type AuthRig, agentUser, createAuthModel, onPrefix } from './authModel.ts';
import { startUsersAgent } from './usersAgent.ts';
import { certified, createUsersWorld, type UsersWorld } from './usersWorld.ts';

const users = { shop: { readWrite: ['/shop/'] }, app: { read: ['/app/'] }, patroni: { gateway: true } };
const lock = partly<LockRecord>({ holder: 'an-execution', purpose: 'RotateInstances' });
const created = 'etcd-appliance:created';

let world: UsersWorld;
let rig: AuthRig;
let agent: ReturnType<typeof startUsersAgent>;

beforeEach(() => {
  [world, rig] = [createUsersWorld(), createAuthModel()];
  world.setSecret('patroni', 'of-patroni');
  newLeader();
});

const newLeader = () => {
  agent = startUsersAgent(world, rig);
};
const admin = () => rig.as('root');
const isOn = async () => (await rig.as(agentUser).status()).enabled;
const rolesOf = (user: string) => rig.as(agentUser).rolesOf(user);
const listed = () => listDifferences(world.auth?.noted).map(describeDifference);
const logsIn = async (user: string, password: string) => (await rig.login(user, password)) !== null;
const grant = (user: string, role: string): UserChange => ({ verb: 'grantRole', user, role });
const revoke = (user: string, role: string): UserChange => ({ verb: 'revokeRole', user, role });
const setPassword = (name: string, user: string, password: string) =>
  rig.as(name).change({ verb: 'setPassword', user }, new Map([[user, password]]));

async function changeAs(name: string, ...changes: readonly UserChange[]): Promise<void> {
  for (const change of changes) await rig.as(name).change(change, new Map());
}

function deploy(settings: UsersWorld['settings']): Promise<readonly string[]> {
  world.settings = settings;
  return agent.round();
}

/** The user `legacy` with a password, and the role `extra` for it. */
async function addByHand(): Promise<void> {
  const permission = onPrefix('READ', '/extra/');
  await changeAs('root', { verb: 'addRole', role: 'extra' }, { verb: 'grantPermission', role: 'extra', permission });
  await changeAs('root', { verb: 'addUser', user: 'legacy' }, grant('legacy', 'extra'));
  await setPassword('root', 'legacy', 'by-hand');
}

/** Runs `act` once, before the agent's next call of this name. */
function beforeNext(call: string, act: () => unknown): void {
  world.beforeCall = async (name) => {
    if (name !== call) return;
    world.beforeCall = async () => {};
    await act();
  };
}

describe('the first time', () => {
  test('a readable prefix is not writable', async () => {
    expect(await deploy({ users, auth: true })).toEqual([]);
    expect([await rig.as('app').may('read', '/app/a'), await rig.as('app').may('write', '/app/a')]).toEqual([
      true,
      false,
    ]);
  });

  test.each([
    ['without root', { legacy: {} }],
    ['no longer', {}],
  ])('a user made by hand loses the root of its declaration when it is declared %s', async (_how, later) => {
    await addByHand();
    await deploy({ users: { legacy: { root: true } } });
    expect(await rolesOf('legacy')).toContain('root');
    await deploy({ users: later });
    expect(await rolesOf('legacy')).not.toContain('root');
    expect(await rolesOf('legacy')).toContain('extra');
  });

  test.each([
    ['a certificate is issued', { clients: [certified('late')] }, 'have no user: late'],
    ['an operation takes the lock', { lock }, 'holds the lock'],
  ])('auth stays off if %s just before the switch', async (_what, change, reason) => {
    beforeNext('sleep 1000', () => Object.assign(world, change));
    expect([await deploy({ users, auth: true }), await isOn()]).toEqual([[expect.stringContaining(reason)], false]);
  });

  test('a client that was dismissed cannot keep auth off with another certificate', async () => {
    world.clients = [certified('app', { gateway: true })];
    expect(await deploy({ users, auth: true })).toEqual([expect.stringContaining('have no password: app')]);
    world.clients = [certified('app', { gateway: true, dismissedForAuth: true })];
    await agent.round();
    expect([await agent.round(), await isOn()]).toEqual([[], true]);
  });

  test('nothing is removed, every undeclared right is listed, and the passwords of the agents are replaced', async () => {
    world.clients = [certified('unknown')];
    await deploy({ users, auth: true });
    await addByHand();
    await changeAs('app', grant('app', 'root'), revoke('app', created));
    await changeAs('app', { verb: 'grantPermission', role: created, permission: onPrefix('WRITE', '/shop/') });
    const taken = ['root', agentUser, 'shop', 'app', 'patroni'];
    for (const user of taken) await setPassword('app', user, 'of-app');
    world.clients = [];
    expect([await agent.round(), await isOn()]).toEqual([[expect.stringContaining('app has the role root')], true]);
    expect(listed()).toEqual([
      'the user app has the role root',
      'the user legacy was not made by the agents',
      'the user legacy has the role extra',
      'the role etcd-appliance:created has WRITE on the keys from /shop/ up to /shop0',
      'the role extra was not made by the agents',
      'the role extra has READ on the keys from /extra/ up to /extra0',
      'the password of the user legacy is unverified',
    ]);
    for (const user of taken) expectLabelled(await logsIn(user, 'of-app'), user).toBe(false);
    expect([await logsIn('legacy', 'by-hand'), await logsIn('patroni', 'of-patroni')]).toEqual([true, true]);

    // What was listed is not proven to be a client's, also after auth was off again.
    await admin().switchTo(false);
    await agent.round();
    expect(await rolesOf('app')).toContain('root');
  });

  test('a root that the agents did not create keeps its password, which is reported', async () => {
    await changeAs('root', { verb: 'addUser', user: 'root' });
    await setPassword('root', 'root', 'by-hand');
    await deploy({ users, auth: true });
    expect([listed(), await logsIn('root', 'by-hand')]).toEqual([
      ['the password of the user root is unverified'],
      true,
    ]);
  });

  test('a client that turns auth on itself while it waits is reported', async () => {
    world.clients = [certified('unknown')];
    await deploy({ users, auth: true });
    await changeAs('app', grant('app', 'root'));
    await rig.as('app').switchTo(true);
    expect(await agent.round()).toEqual([expect.stringContaining('app has the role root')]);
  });

  test('auth that was on before the record had an item is noted, and its rights are listed without a problem', async () => {
    await deploy({ users, auth: true });
    await addByHand();
    await changeAs('root', grant('app', 'extra'));
    for (const user of ['root', 'shop', agentUser]) await setPassword('root', user, 'by-hand');
    Object.assign(world, { auth: null, clients: [certified('former')] });
    newLeader();
    expect(await agent.round()).toEqual([]);
    expect(listed()).toContain('the user app has the role extra');
    const logins = ['root', 'shop', 'legacy', agentUser].map((user) => logsIn(user, 'by-hand'));
    expect(await Promise.all(logins)).toEqual([true, true, true, false]);
    await admin().switchTo(false);
    await agent.round();
    expect([await isOn(), await rig.as('app').may('read', '/extra/a')]).toEqual([true, true]);
  });
});

describe('once auth has been on', () => {
  let withFormer: () => Promise<void>;
  beforeEach(async () => {
    await deploy({ users: { ...users, former: { readWrite: ['/shop/'] } }, auth: true });
    withFormer = await rig.backUp();
    world.clients = [certified('former')];
    expect(await deploy({ users, auth: true })).toEqual([]);
  });

  test.each([
    ['a removed client has a certificate', {}],
    ['an operation holds the lock', { lock }],
    ['the certificates cannot be read', { clients: new Error('DynamoDB does not answer') }],
    ['no secret can be read', { secrets: new Map() }],
    ['Secrets Manager hangs', { beforeCall: (name: string) => new Promise((end) => name === 'readSecret' || end(0)) }],
  ])('it is on again in the next round, although %s', async (_what, change) => {
    Object.assign(world, change);
    await admin().switchTo(false);
    await agent.round();
    expect([await isOn(), await rig.as('former').may('write', '/shop/a')]).toEqual([true, false]);
    expect(await logsIn('patroni', 'of-patroni')).toBe(true);
  });

  test('it is on again within 10 s, although the users take long to undo', async () => {
    await admin().switchTo(false);
    const [offAtMs, many] = [world.nowMs, Array.from({ length: 200 }, (_, index) => `role-${index}`)];
    for (const role of many) await changeAs('app', { verb: 'addRole', role }, grant('app', role));
    let onAtMs = 0;
    world.beforeCall = async (name) => {
      world.nowMs += name === 'sleep 1000' ? 1_000 : 30;
      if (name === 'switchTo') onAtMs = world.nowMs;
    };
    await agent.round();
    expect([onAtMs > offAtMs, onAtMs - offAtMs <= 10_000]).toEqual([true, true]);
    expect(await rolesOf('app')).toEqual([created, 'etcd-appliance:user:app']);
  });

  test('it is on again within 10 s, although it goes off during a long read of the users', async () => {
    const etcd = rig.as(agentUser);
    let offAtMs: number | undefined;
    let onAtMs = Number.POSITIVE_INFINITY;
    const readAllUsers: typeof etcd.readAllUsers = async (checkpoint) => {
      if (offAtMs === undefined) await admin().switchTo(false);
      offAtMs ??= world.nowMs;
      for (const untilMs = world.nowMs + 20_000; world.nowMs < untilMs; world.nowMs += 100) await checkpoint?.();
      return etcd.readAllUsers();
    };
    beforeNext('switchTo', () => (onAtMs = world.nowMs));
    agent = startUsersAgent(world, { ...rig, as: () => ({ ...etcd, readAllUsers }) });
    await expect(agent.round()).rejects.toThrow('auth off');
    await agent.round();
    expect(onAtMs - Number(offAtMs)).toBeLessThanOrEqual(10_000);
  });

  test('it stays off during a migration away from TLS, and that is reported', async () => {
    await admin().switchTo(false);
    beforeNext('sleep 1000', () => {
      world.transport = partly<TransportRecord>({ settled: 'tls', moving: 'plain' });
    });
    for (const _ of [1, 2]) expect(await agent.round()).toContainEqual(expect.stringContaining('without TLS'));
    expect(await isOn()).toBe(false);
    world.transport = null;
    expect([await agent.round(), await isOn()]).toEqual([[], true]);
  });

  test('it stays off if a migration away from TLS begins while the users are prepared', async () => {
    await admin().switchTo(false);
    beforeNext('change', () => {
      world.transport = partly<TransportRecord>({ settled: 'tls', moving: 'plain' });
    });
    expect(await agent.round()).toContainEqual(expect.stringContaining('without TLS'));
    expect(await isOn()).toBe(false);
  });

  test('without the setting nothing changes, and with it auth does not wait', async () => {
    await deploy({});
    await admin().switchTo(false);
    await changeAs('app', grant('app', 'root'));
    const untouched = await admin().status();
    expect([await agent.round(), await admin().status()]).toEqual([[], untouched]);
    expect([await deploy({ users, auth: true }), await rig.as('app').may('write', '/a')]).toEqual([[], false]);
  });

  test('false turns it off under the lock, and the next time is a first one', async () => {
    world.lock = lock;
    expect([await deploy({ users, auth: false }), await isOn()]).toEqual([[], false]);
    world.lock = null;
    expect(await deploy({ users, auth: true })).toEqual([expect.stringContaining('have no user: former')]);
  });

  test.each([
    ['the agents', () => {}],
    ['a client', () => rig.as('app').switchTo(true)],
  ])('own users are as noted when %s turn it on again, and other differences are reported', async (_who, enable) => {
    await addByHand();
    await changeAs('root', grant('shop', 'extra'));
    expect(await agent.round()).toEqual([]);
    const roles = () => Promise.all(['app', 'shop', 'former'].map(rolesOf));
    const noted = await roles();
    await admin().switchTo(false);
    await changeAs('app', grant('app', 'root'), revoke('app', created), revoke('shop', 'extra'));
    await changeAs('app', { verb: 'addUser', user: 'former' }, grant('former', 'root'));
    await changeAs(
      'app',
      grant('legacy', 'root'),
      grant('legacy', created),
      grant('legacy', 'etcd-appliance:password'),
    );
    for (const user of ['root', 'shop']) await setPassword('app', user, 'of-app');
    await enable();
    await agent.round();
    expect(await roles()).toEqual(noted);
    expect(listed()).toEqual(['the user legacy has the role root', 'the password of the user legacy is unverified']);
    const logins = [logsIn('root', 'of-app'), logsIn('shop', 'of-app'), logsIn('legacy', 'by-hand')];
    expect(await Promise.all(logins)).toEqual([false, false, true]);

    newLeader();
    expect(await agent.round()).toHaveLength(1);
    world.accept();
    expect([await agent.round(), await rolesOf('legacy')]).toEqual([[], ['extra', 'root']]);
  });

  test('a client that is root by a reported right cannot make its later changes trusted', async () => {
    await admin().switchTo(false);
    await changeAs('app', { verb: 'addUser', user: 'spare' }, grant('spare', 'root'));
    await agent.round();
    world.accept();
    await changeAs('spare', grant('app', 'root'));
    await setPassword('spare', 'root', 'of-app');
    await changeAs('spare', { verb: 'deleteUser', user: 'spare' });
    expect(await agent.round()).toEqual([expect.stringContaining('app has the role root')]);
    expect(await logsIn('root', 'of-app')).toBe(false);
  });

  test('a new leader trusts changes that leave no room for a switch, and reports others without undoing them', async () => {
    await changeAs('root', { verb: 'addRole', role: 'extra' }, grant('shop', 'extra'));
    newLeader();
    expect(await agent.round()).toEqual([]);
    await admin().switchTo(false);
    await changeAs('app', grant('app', 'extra'));
    await rig.as('app').switchTo(true);
    newLeader();
    await agent.round();
    expect([listed(), await rolesOf('app')]).toEqual([
      ['the user app has the role extra'],
      expect.arrayContaining(['extra']),
    ]);
  });

  test('an agent that has hung does not apply the settings that it had read', async () => {
    await admin().switchTo(false);
    const hung = agent;
    beforeNext('sleep 1000', async () => {
      world.nowMs += 20_000;
      newLeader();
      await deploy({ users, auth: false });
    });
    await expect(hung.round()).rejects.toThrow('changed during the check');
    expect(await isOn()).toBe(false);
  });

  test('an agent that has hung does not end the state for a setting that is true again', async () => {
    const hung = agent;
    world.settings = { users, auth: false };
    beforeNext('readAuth', async () => {
      world.nowMs += 20_000;
      newLeader();
      await deploy({ users, auth: true });
    });
    await expect(hung.round()).rejects.toThrow('changed during the check');
    await admin().switchTo(false);
    expect([await agent.round(), await isOn()]).toEqual([[], true]);
  });

  test('a client that keeps changing users is reported under the heading of the alarm', async () => {
    await admin().switchTo(false);
    world.beforeCall = (name) =>
      name === 'switchTo' ? changeAs('app', { verb: 'deleteUser', user: 'root' }) : Promise.resolve();
    for (const _ of [1, 2, 3]) await expect(agent.round()).rejects.toThrow('root');
    expect(agent.reports.all()).toMatchObject([{ heading: 'users-not-applied' }]);
  });

  test('restored data loses the users and passwords of its time, before it serves', async () => {
    await setPassword('root', 'root', 'of-that-time');
    await changeAs('root', grant('app', 'root'));
    const withRoot = await rig.backUp();
    await changeAs('root', revoke('app', 'root'));
    await agent.round();
    for (const restore of [withRoot, withFormer]) {
      await restore();
      world.noteRestore();
      await agent.secureRestored();
      expect([await rolesOf('former'), await rig.as('app').may('write', '/a')]).toEqual([null, false]);
      expect(await logsIn('root', 'of-that-time')).toBe(false);
      newLeader();
      expect(await agent.round()).toEqual([]);
    }
  });

  test('a restore of the newest state doubts no password of the operator', async () => {
    await addByHand();
    await agent.round();
    await (await rig.backUp())();
    world.noteRestore();
    await agent.secureRestored();
    expect([listed(), await logsIn('legacy', 'by-hand')]).toEqual([[], true]);
  });
});

test('a name that a client has chosen cannot control the terminal', () => {
  expect(describeDifference({ kind: 'password', user: 'a\u001b[2J\u009b\n' })).toMatch(/^[ -~]+$/);
});
