/** ClusterBootstrap fails after the members have formed a quorum. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { problemsOf } from '../../../infra/cli/status/problems/findProblems.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { releaseOfTwoThree } from '../../etcdVersions.ts';
import { tableStays } from '../../infra/local/aws/tables.ts';
import { listAlarms } from '../support/alarms.ts';
import { openTestCluster, prepareTestCluster, succeeds, type TestCluster, within } from '../support/cluster.ts';
import { readStatusHere } from '../support/console.ts';
import { bootstrap } from '../support/executions.ts';
import { failBootstrap } from '../support/failedBootstrap.ts';
import { settled } from '../support/group.ts';
import { beforeState } from '../support/lambdas.ts';
import { backedUp } from '../support/maintenance.ts';

const etcd = latestPatch('3.6');
const [stack, lastState] = ['etcd-etcd', 'Mark the cluster created'];
let isSimulated = false;

/** Simulated time is cheap enough to wait for alarms. */
// biome-ignore lint/suspicious/noExportsInTest: inSimulation.ts calls it
export function useSimulation(): void {
  isSimulated = true;
}

let cluster: TestCluster;
afterEach(() => cluster?.close());

const anyAddress = async () => (await cluster.members())[0]?.address ?? '';
const listBuckets = () => cluster.localAws.services.s3.store.buckets().filter(({ name }) => name.startsWith(stack));
const listProblems = async () =>
  problemsOf(await readStatusHere(cluster)).filter(({ heading }) => heading === 'bootstrap-failed');

test.each([
  ['etcd 2.3', { etcd: releaseOfTwoThree }],
  ['TLS and a user', { etcd, tls: true, settings: { users: { app: { readWrite: ['/app/'] } } } }],
])('without a write of a client, a deletion leaves nothing: %s', async (_, options) => {
  cluster = await failBootstrap({ members: 3, ...options }, lastState);
  // The agents write their health keys and users meanwhile.
  await sleep(20_000);
  await cluster.localAws.destroyStack(stack);
  expect([listBuckets(), await tableStays(cluster.localAws.services.dynamodbClient, stack)]).toEqual([[], false]);
});

test("a client's write is backed up, a lost member is replaced, and the bootstrap is reported until it has finished", async () => {
  cluster = await failBootstrap({ members: 3, etcd }, lastState);
  await write(await anyAddress(), etcd, 'early', 'write');
  await backedUp(cluster);
  await cluster.localAws.services.ec2.lose((await cluster.members())[0]?.instanceId ?? '');
  for (const { address } of await settled(cluster, 3, 300_000))
    expect(await read(address, etcd, 'early')).toBe('write');
  expect(await listProblems()).toEqual([expect.objectContaining({ text: expect.stringMatching(/are served/) })]);
  const hasAlarm = () => listAlarms(cluster).includes('BootstrapUnfinished');
  if (isSimulated) await within(30 * 60_000, 'the alarm', async () => hasAlarm());

  await succeeds(bootstrap(cluster, { cluster: 'etcd' }));
  expect([await listProblems(), await read(await anyAddress(), etcd, 'early')]).toEqual([[], 'write']);
  if (isSimulated) await within(30 * 60_000, 'the end of the alarm', async () => !hasAlarm());
});

test('a bootstrap succeeds although a lost member has been replaced before its last steps', async () => {
  const opened = Promise.withResolvers<void>();
  async function replaceMember(): Promise<void> {
    await opened.promise;
    await write(await anyAddress(), etcd, 'early', 'write');
    await cluster.localAws.services.ec2.lose((await cluster.members())[0]?.instanceId ?? '');
    await settled(cluster, 3, 300_000);
  }
  cluster = await openTestCluster({
    members: 3,
    etcd,
    opened: (localAws) => void beforeState(localAws, 'Confirm the membership', replaceMember),
  });
  opened.resolve();
  await succeeds(cluster.ended(cluster.firstExecution));
  expect([await listProblems(), await read(await anyAddress(), etcd, 'early')]).toEqual([[], 'write']);
});

test('a write just before the deletion returns with the cluster', async () => {
  cluster = await failBootstrap({ members: 3, etcd }, lastState);
  const { localAws, outputs } = cluster;
  const returning = await prepareTestCluster({ members: 3, etcd, settings: { restoreFrom: { cluster: 'etcd' } } });
  await write(await anyAddress(), etcd, 'early', 'write');
  await localAws.destroyStack(stack);
  Object.assign(outputs, await deployCluster(localAws, returning, { importExisting: true }));
  await succeeds(cluster.ended(outputs.FirstExecutionArn ?? ''));
  expect(await read(await anyAddress(), etcd, 'early')).toBe('write');
});
