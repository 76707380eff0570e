/** Operations that replace instances, while the agents may not change the clients' names. */
import { ChangeResourceRecordSetsCommand, Route53Client, type RRType } from '@aws-sdk/client-route-53';
import { afterEach, expect, test } from '@jest/globals';
import { clusterDomain, ownerText } from '#model/dns/dnsRecords.ts';
import { listAlarms } from '../../../cluster/support/alarms.ts';
import {
  createdCluster,
  sdkOptions,
  succeeds,
  type TestCluster,
  type TestClusterOptions,
  within,
} from '../../../cluster/support/cluster.ts';
import { checkLastingNames } from '../../../cluster/support/dns.ts';
import { runnerOf, runRotation, starterOf } from '../../../cluster/support/executions.ts';
import { groupOf } from '../../../cluster/support/group.ts';
import { itemOf } from '../../../cluster/support/record.ts';
import { gatheredAtHome } from '../../../cluster/support/regionMembers.ts';
import { addressesOf } from '../../../cluster/support/traffic.ts';
import { newest as etcd } from '../../../etcdVersions.ts';

let cluster: TestCluster;
afterEach(() => cluster.close());

async function open(members: TestClusterOptions['members']): Promise<void> {
  cluster = await createdCluster({ members, etcd });
  await within(60_000, 'the names', async () => checkLastingNames(cluster, await addressesOf(cluster)));
}

/** @param prefixes of the cluster's domain */
async function changeRecords(
  Action: 'DELETE' | 'UPSERT',
  prefixes: readonly string[],
  Type: RRType,
  Value: string,
): Promise<void> {
  const { id: HostedZoneId, name = '' } = (await itemOf(cluster, 'settings'))?.hostedZone ?? {};
  const Changes = prefixes.map((prefix) => ({
    Action,
    ResourceRecordSet: { Name: `${prefix}${clusterDomain('etcd', name)}`, Type, TTL: 1, ResourceRecords: [{ Value }] },
  }));
  const client = new Route53Client(sdkOptions(cluster.localAws));
  const command = new ChangeResourceRecordSetsCommand({ HostedZoneId, ChangeBatch: { Changes } });
  // Route 53 rejects a change while it processes an earlier one.
  await within(30_000, 'the change', () => client.send(command)).finally(() => client.destroy());
}

const markers = ['_owner.', '_owner.endpoint-1.', '_owner.endpoint-2.', '_owner.endpoint-3.'];
const stoppedForNames = { status: 'FAILED', cause: expect.stringContaining('still points to i-') };
const hasAlarm = (): boolean => listAlarms(cluster).some((name) => name.includes('DnsNotOurs'));

test('without the markers, a rotation stops after one instance and an alarm fires, until the names are repaired', async () => {
  await open(3);
  const { instances: first } = await groupOf(cluster);
  const countFirst = async () => (await groupOf(cluster)).instances.filter((id) => first.includes(id)).length;
  await changeRecords('DELETE', markers, 'TXT', ownerText('etcd'));
  expect(await runRotation(cluster, { reason: 'first' })).toMatchObject(stoppedForNames);
  expect(await runRotation(cluster, { reason: 'second' })).toMatchObject(stoppedForNames);
  expect(await countFirst()).toBe(2);
  await within(150_000, 'the alarm', async () => hasAlarm());

  // The operator returns three names to the cluster, and points the fourth elsewhere.
  await changeRecords('UPSERT', markers.slice(0, 3), 'TXT', ownerText('etcd'));
  await changeRecords('UPSERT', ['endpoint-3.'], 'A', '127.0.0.9');
  await succeeds(runRotation(cluster, { reason: 'second' }));
  expect(await countFirst()).toBe(0);
  await within(150_000, 'the end of the alarm', async () => !hasAlarm());
});

test("without the cluster's marker, a rotation also fails after its last instance", async () => {
  await open(1);
  await changeRecords('DELETE', ['_etcd-appliance.'], 'TXT', ownerText('etcd'));
  expect(await runRotation(cluster, { reason: 'test' })).toMatchObject(stoppedForNames);
});

test('a region change fails if the names stay at the member that it has removed', async () => {
  await open([2, 1]);
  await changeRecords('DELETE', markers, 'TXT', ownerText('etcd'));
  expect(await runnerOf(starterOf('MultiregionMigration'))(cluster, gatheredAtHome(3))).toMatchObject(stoppedForNames);
});
