/** Auth in restored data, with real etcd. test/cluster/users/restoredAuth.long.test.ts has whole clusters. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from '@jest/globals';
import { peerUrl } from '#model/dns/addresses.ts';
import type { StoredData } from '#model/record/dormant.ts';
import type { AuthRecord } from '#model/users/authRecord.ts';
import { getDatabasePath, readBucketValues } from '#storage/bbolt/database.ts';
import { prepareNewCluster } from '#storage/rewrite/newCluster.ts';
import { readUsers } from '#storage/schema/users.ts';
import { readLogState } from '#storage/wal/state.ts';
import { callGateway } from '../../../../agent/clients/etcd/etcdCall.ts';
import { presentToEtcd } from '../../../../agent/clients/etcd/etcdHttp.ts';
import { secureData } from '../../../../agent/duties/archive/secureData.ts';
import { resolveEtcd } from '../../../../infra/local/etcd/resolve.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { renew } from '../../../cluster/support/tlsMembers.ts';
import { currentReleases, newest } from '../../../etcdVersions.ts';
import { newFolder } from '../../../folders.ts';
import { isAll } from '../../../inAll.ts';
import { ownAddress } from '../../../loopback.ts';
import { partly } from '../../../partly.ts';
import { createTestAuthority } from '../../../tasks/certificates/testAuthority.ts';
import { memberName, startEtcd } from '../../etcdServer.ts';
import { contextWith } from '../context.ts';

afterEach(() => presentToEtcd(null));

type Request = readonly [path: string, body: object];
const userWith = (name: string, role: string): Request[] => [
  ['/auth/user/add', { name, options: { no_password: true } }],
  ['/auth/role/add', { name: role }],
  ['/auth/user/grant', { user: name, role }],
];
const withoutAuth: Request[] = [
  ...userWith('former', 'etcd-appliance:created'),
  ['/auth/role/add', { name: 'etcd-appliance:user:former' }],
];
/** The agents have no user. */
const withAuthByHand: Request[] = [...withoutAuth, ...userWith('root', 'root'), ['/auth/enable', {}]];

async function restoredData(version: string, requests: readonly Request[], hasBeenOn?: boolean) {
  const authority = await createTestAuthority();
  const [folder, instance] = [newFolder(), { instanceId: memberName, address: ownAddress(1) }];
  const pair = (use: string) => ({ certificate: join(folder, `${use}.crt`), key: join(folder, `${use}.key`) });
  const files = { server: pair('server'), peer: pair('peer'), trusted: join(folder, 'ca.crt') };
  writeFileSync(files.trusted, authority.certificate);
  await renew({ ...instance, files }, authority);
  const { address, dataDir, kill } = await startEtcd(version, instance.address, folder);
  const send = async ([path, body]: Request) =>
    (await callGateway({ address, version, path, body, timeoutMs: 30_000 })).status;
  await eventually('a write', async () => (await send(['/kv/put', { key: 'YQ==' }])) === 200, 60_000);
  for (const request of requests) expect(await send(request)).toBe(200);
  await kill();
  const own = await authority.issue('client', { ...instance, domain: 'etcd.internal' });
  presentToEtcd({ ...own, authorities: authority.certificate });
  let auth = hasBeenOn ? partly<AuthRecord>({ token: 1, hasBeenOn, created: ['former'] }) : null;
  const none = async () => null;
  const context = contextWith({
    identity: { address, cluster: 'test' },
    restore: async (_stored, member) => void (await prepareNewCluster(partly(member))),
    record: {
      settings: async () => ({ auth: true, users: { shop: { read: ['/shop/'] } } }),
      bootstrap: async () => ({ members: [{ peerUrl: 'https://' }] }),
      readAuth: async () => auth,
      async replaceAuth(before, next) {
        auth = partly<AuthRecord>({ ...next, token: (before?.token ?? 0) + 1 });
        return true;
      },
      access: none,
      replaceAccess: async () => true,
      transport: none,
      upgrade: none,
      lock: none,
      dormant: none,
      audit: async () => {},
    },
  });
  const target = { name: memberName, dataDir, peerUrl: peerUrl(address), install: resolveEtcd };
  const database = getDatabasePath(dataDir);
  return {
    secure: (given = files) => secureData(context, partly<StoredData>({ etcdVersion: version }), target, given),
    files,
    notedEntries: () => auth?.noted?.entries,
    lastIndex: () => readLogState(dataDir)?.lastIndex ?? Number.NaN,
    stored: () => ({
      isOn: readBucketValues(database, 'auth').some(
        ({ key, value }) => String(key) === 'authEnabled' && value[0] === 1,
      ),
      users: [...readUsers(database).keys()],
      revisions: readBucketValues(database, 'key').length,
    }),
  };
}

const secured = { isOn: true, users: ['etcd-appliance-agent', 'root', 'shop'], revisions: 1 };

describe.each(isAll ? currentReleases : [newest])('etcd %s', (version) => {
  test('data from before auth gets auth and the declared users, and no revision', async () => {
    const { secure, stored } = await restoredData(version, withoutAuth, true);
    await secure();
    expect(stored()).toEqual(secured);
  });

  test('data with auth on gets a user for the agents, also if the record does not know of auth', async () => {
    const { secure, stored } = await restoredData(version, withAuthByHand);
    await secure();
    expect(stored()).toEqual(secured);
  });

  test("the operator's users and roles are noted without a request for each", async () => {
    const names = Array.from({ length: 60 }, (_, number) => `tenant-${number}`);
    const permission = { permType: 'READWRITE', key: 'L2Ev', range_end: 'L2Ew' };
    const requests = names.flatMap((name): Request[] => [
      ...userWith(name, name),
      ['/auth/role/grant', { name, perm: permission }],
    ]);
    const { secure, notedEntries, lastIndex } = await restoredData(version, [...requests, ...withAuthByHand]);
    const before = lastIndex();
    await secure();
    expect(lastIndex() - before).toBeLessThan(names.length);
    const entries = names.flatMap((name) => [
      { user: name, role: name },
      { role: name, permission },
    ]);
    expect(notedEntries()).toEqual(expect.arrayContaining(entries));
  });
});

test('auth that has never been on still waits, and a failure does not blame the data', async () => {
  const { secure, stored, files } = await restoredData(newest, withoutAuth);
  await secure();
  expect(stored()).toEqual({ isOn: false, users: ['former'], revisions: 1 });
  const error = await secure({ ...files, trusted: `${files.trusted}.missing` }).catch((thrown) => thrown);
  expect(error).toMatchObject({ name: 'Error', message: expect.stringContaining('"auth": false') });
});
