/** The duty for users with 10,000 tenants, a model of etcd and the local DynamoDB. The tests build on each other. */
import { beforeAll, expect, test } from '@jest/globals';
import { useLocalTable } from '../../clients/aws/localTable.ts';
import { agentUser, createAuthModel } from './authModel.ts';
import { addTenants, nameTenant } from './tenants.ts';
import { startUsersAgent } from './usersAgent.ts';
import { certified, createUsersWorld } from './usersWorld.ts';

const tenants = 10_000;
const tenant = nameTenant(tenants - 1);
const users = { shop: { readWrite: ['/shop/'] } };
const { recordOf } = useLocalTable();
const [world, rig] = [createUsersWorld(), createAuthModel()];
const etcd = rig.as(agentUser);
const startAgent = (cluster = 'source') => startUsersAgent(world, rig, { record: recordOf(cluster) });
const mayWrite = (user: string) => rig.as(user).may('write', `/${tenant}/key`);
let restoreWithFormer: () => Promise<void>;

beforeAll(async () => {
  world.settings = { auth: true, users: { ...users, former: { readWrite: ['/'] } } };
  await startAgent().round();
  await addTenants(etcd, tenants);
  restoreWithFormer = await rig.backUp();
});

test('a user that leaves the settings is deleted, and routine checks read no users', async () => {
  const agent = startAgent();
  world.settings = { auth: true, users };
  expect([await agent.round(), await etcd.rolesOf('former')]).toEqual([[], null]);
  const calls: string[] = [];
  world.beforeCall = async (name) => calls.push(name);
  for (let round = 0; round < 30; round++) await agent.round();
  expect(calls).not.toContain('readAllUsers');
});

test('the many changes have led to one backup, and the deletion after them to no other', () => {
  expect(world.requestedBackups).toBe(1);
});

test('a right that a client took while auth was off is undone, and one of the operator stays', async () => {
  await etcd.change({ verb: 'grantRole', user: 'shop', role: `role-of-${tenant}` }, new Map());
  await startAgent().round();
  await etcd.switchTo(false);
  await rig.as('shop').change({ verb: 'grantRole', user: 'shop', role: 'root' }, new Map());
  await startAgent().round();
  expect([await rig.as('shop').may('write', '/other'), await mayWrite('shop')]).toEqual([false, true]);
});

test.each(['source', 'clone'])('restored data of the %s serves its tenants, and no removed user', async (cluster) => {
  await restoreWithFormer();
  world.noteRestore();
  await startAgent(cluster).secureRestored();
  expect(await Promise.all([tenant, nameTenant(0), 'former'].map(mayWrite))).toEqual([true, false, false]);
  const { unaccepted = [] } = (await recordOf(cluster).readAuth())?.noted ?? {};
  expect(unaccepted.filter(({ kind, user }) => kind === 'password' && user?.startsWith('tenant'))).toHaveLength(
    tenants,
  );
});

test('false opens the cluster, and auth then waits with a count of the clients that have no user', async () => {
  world.settings = { auth: false, users };
  expect([await startAgent().round(), await mayWrite('former')]).toEqual([[], true]);
  world.settings = { auth: true, users };
  world.clients = Array.from({ length: 10_000 }, (_, index) => certified(`client-${index}`));
  expect(await startAgent().round()).toEqual([
    expect.stringMatching(/no user: client-0, .* and 99\d\d more\. Add each/),
  ]);
});
