/** The names that last as long as the cluster, on a cluster that 1.0 has created without them. */
import { connect } from 'node:tls';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { lastingNames } from '#model/dns/endpointNames.ts';
import { changedRecordSets } from '../../../infra/local/aws/route53/changes.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { startClients } from '../support/clients.ts';
import { createdCluster, prepareTestCluster, type TestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, problemsNow, startCli } from '../support/commands.ts';
import { checkLastingNames } from '../support/dns.ts';
import { gone, settled, terminate, updateGroup } from '../support/group.ts';
import { assemblyOf, lastOfOneZero } from '../support/olderSources.ts';
import { awaitRestartsForList } from '../support/restartsForList.ts';
import { awaitUpdatedAgents, updateToTwoZero } from '../support/updates.ts';
import { startedSince, startsOf } from '../support/upgrade.ts';

/** Members of a later minor would restart for lease checkpoints, which 1.0 did not give them. */
const options = { members: 3, etcd: '3.4.15', tls: true };
const domain = 'etcd.etcd.internal';
const ofOperator = { Name: `${domain}.`, Type: 'A' as const, TTL: 60, ResourceRecords: [{ Value: '127.0.0.99' }] };
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createdCluster({ ...options, assembly: assemblyOf(lastOfOneZero, { etcdVersion: options.etcd }) });
});
afterAll(() => cluster?.close());

const zones = () => cluster.localAws.services.route53.zones;
const recordsAt = (name: string) =>
  zones()
    .all()
    .flatMap(({ recordSets }) => recordSets.filter(({ Name }) => Name === `${name}.`));
const addressesOf = (name: string) =>
  recordsAt(name).flatMap(({ ResourceRecords = [] }) => ResourceRecords.map(({ Value = '' }) => Value));

function changeAsOperator(Action: 'CREATE' | 'DELETE'): void {
  for (const zone of zones().all())
    zones().replace({ ...zone, recordSets: changedRecordSets(zone, [{ Action, ResourceRecordSet: ofOperator }]) });
}

/** Returns the error of a client that verifies the name; null if it connects. */
function refusal(servername: string, host: string): Promise<string | null> {
  const { certificate: cert, key, authorities: ca } = cluster.identity ?? {};
  return new Promise((resolve) => {
    const socket = connect({ host, port: 2379, servername, cert, key, ca }, () => {
      socket.destroy();
      resolve(null);
    });
    socket.once('error', ({ message }) => resolve(message));
  });
}

async function namesFollow(): Promise<void> {
  const members = await settled(cluster, 3, 300_000);
  const addresses = members.map(({ address }) => address);
  await within(60_000, 'the names have the members', () => checkLastingNames(cluster, addresses));
}

test('a deployment adds the names under load, with no restart for them, and leaves a record of the operator alone', async () => {
  const starts = await startsOf(cluster);
  changeAsOperator('CREATE');
  const clients = await startClients(cluster, { etcd: options.etcd, everyMs: 50, mostLost: 0.02 });
  const settings = { advertiseNames: false, boundLog: false, tuneMemory: false };
  await updateToTwoZero(cluster, { etcdVersion: options.etcd, ...settings });
  expect(await startedSince(cluster, starts)).toEqual([0, 0, 0]);
  const outputs = await deployCluster(cluster.localAws, await prepareTestCluster({ ...options, settings }));
  keepEndpoints({ ...cluster, outputs });
  await awaitUpdatedAgents(cluster);
  await awaitRestartsForList(cluster);
  const endpoints = lastingNames(domain).slice(1);
  expect(outputs.ClientEndpoints).toBe(endpoints.map((name) => `https://${name}:2379`).join());

  const refusals: (string | null)[] = [];
  await within(300_000, 'each endpoint has a member of its own', async () => {
    for (const name of endpoints) for (const address of addressesOf(name)) refusals.push(await refusal(name, address));
    return new Set(endpoints.flatMap(addressesOf)).size === 3;
  });
  expect(new Set(refusals)).toEqual(new Set([null]));
  await clients.wereServed();
  expect([await startedSince(cluster, starts), recordsAt(domain)]).toEqual([[1, 1, 1], [ofOperator]]);
  expect(await problemsNow(cluster)).toContainEqual({
    code: 'name-taken',
    heading: 'name-taken',
    ways: [],
    text: expect.stringContaining(domain),
  });

  changeAsOperator('DELETE');
  await namesFollow();
  const { stdout } = await startCli(cluster, 'status').ended;
  console.log(stdout);
  for (const url of outputs.ClientEndpoints?.split(',') ?? []) expect(stdout).toContain(url);
});

test('the names follow a lost instance', async () => {
  const [{ instanceId = '' } = {}] = await cluster.members();
  await terminate(cluster, instanceId);
  await gone(cluster, instanceId);
  await namesFollow();
});

test('the names keep an address while the capacity is 0, and follow the new members', async () => {
  const before = await cluster.members();
  await updateGroup(cluster, { MinSize: 0, DesiredCapacity: 0 });
  for (const { instanceId } of before) await gone(cluster, instanceId, 300_000);
  expect(lastingNames(domain).filter((name) => addressesOf(name).length === 0)).toEqual([]);
  await updateGroup(cluster, { MinSize: 3, DesiredCapacity: 3 });
  await namesFollow();
});

test('the names go with the stack', async () => {
  // Route 53 does not delete a zone that has records.
  await cluster.localAws.destroyStack('etcd-etcd');
  expect(zones().all()).toEqual([]);
});
