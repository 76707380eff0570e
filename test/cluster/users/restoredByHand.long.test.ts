/** A recovery reopens nothing in a cluster whose auth is on by hand. The tests build on each other. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import type { RecoveryPlan } from '../../../tasks/recovery/tasks.ts';
import { archived, etcd } from '../support/archive.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, eventually, succeeds, type TestCluster } from '../support/cluster.ts';
import { keepEndpoints, problemsNow, startCli } from '../support/commands.ts';
import { recover, recovered } from '../support/executions.ts';
import { settled } from '../support/group.ts';
import { itemOf } from '../support/record.ts';
import { denied, keepWritingAs } from '../support/writesOfClient.ts';
import { asAdmin, awaitCleanStatus, isServed } from './access.ts';

let cluster: TestCluster;
let former: TlsIdentity;
let beforeAuth: string;
let withFormer: string;

const isNoted = async (user: string) => JSON.stringify((await itemOf(cluster, 'auth'))?.noted ?? {}).includes(user);

beforeAll(async () => {
  cluster = await createdCluster({ members: 1, etcd, tls: true });
  keepEndpoints(cluster);
  former = await clientIdentity(cluster, 'former');
  beforeAuth = await archived(cluster);
  for (const user of ['root', 'etcd-appliance-agent', 'app1', 'former']) {
    await asAdmin(cluster, 'user', 'add', user, '--no-password');
    await asAdmin(cluster, 'user', 'grant-role', user, 'root');
  }
  withFormer = await archived(cluster);
  await asAdmin(cluster, 'user', 'delete', 'former');
  await asAdmin(cluster, 'auth', 'enable');
  await eventually('the saved copy', () => isNoted('app1'));
  await awaitCleanStatus(cluster);
});
afterAll(() => cluster?.close());

test('a deleted administrator has no access after a recovery, until the operator accepts it', async () => {
  const { output = '' } = await succeeds(recover(cluster, { to: withFormer, dryRun: true }));
  expect((JSON.parse(output) as RecoveryPlan).steps).toContainEqual(
    expect.stringMatching(/until you accept them.*: former/),
  );
  const writes = keepWritingAs(cluster, former, '/a');
  await recovered(cluster, { to: withFormer, confirm: 'etcd' });
  await settled(cluster, 1, 300_000);
  expect(await writes()).toEqual([denied]);
  expect(await problemsNow(cluster)).toContainEqual(expect.objectContaining({ heading: 'users-differ' }));

  const { stdout } = await startCli(cluster, 'users').ended;
  const [, number = ''] = /--accept (\d+)/.exec(stdout) ?? [];
  expect(await startCli(cluster, 'users', '--accept', number).ended).toMatchObject({ code: 0 });
  expect(await isServed(cluster, former, 'get', '/a')).toEqual([true]);
});

test('auth stays on in a state from before auth', async () => {
  const writes = keepWritingAs(cluster, await clientIdentity(cluster, 'stranger'), '/a');
  await recovered(cluster, { to: beforeAuth, confirm: 'etcd' });
  await settled(cluster, 1, 300_000);
  expect(await writes()).toEqual([denied]);
});
