/** The records resource with its SDK client, against the local Route 53. */

import { afterAll, beforeAll, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { buildDesiredRecords } from '#model/dns/dnsRecords.ts';
import { replaceMarkers } from '#model/dns/ownership.ts';
import { changedRecordSets } from '../../../infra/local/aws/route53/changes.ts';
import type { CustomResourceEvent } from '../../../tasks/deploy/respond.ts';
import { changesOf } from '../../agent/model/dns/dnsZone.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { openCustomResource, openTasksAws, type TasksAws } from '../localTasks.ts';

let aws: TasksAws;
const sendEvent = openCustomResource('Custom::ClusterRecords');

beforeAll(async () => {
  aws = await openTasksAws();
});
afterAll(() => aws.close());

let zoneId: string;
let made = 0;
const zones = () => aws.localAws.services.route53.zones;
function put(records: ReturnType<typeof buildDesiredRecords>): void {
  const zone = zones().get(zoneId);
  const changes = changesOf(records.map((recordSet) => ({ action: 'CREATE', recordSet })));
  zones().replace({ ...zone, recordSets: changedRecordSets(zone, changes) });
}
const recordsOf = (cluster: string, members = 3, regions: readonly string[] = ['eu-west-1']) =>
  buildDesiredRecords({
    cluster,
    zoneName: 'etcd.internal',
    ttlSeconds: 10,
    transport: 'plain',
    securePort: 2379,
    members: Array.from({ length: members }, (_, index) => ({
      name: `i-${index.toString(16).padStart(8, '0')}`,
      address: `10.0.${index >> 8}.${index & 255}`,
      healthy: index < 3,
      learner: index >= 3,
      region: null,
    })),
    regions,
  });
const names = () =>
  zones()
    .get(zoneId)
    .recordSets.map(({ Name, Type }) => `${Name} ${Type}`);

beforeEach(() => {
  made += 1;
  zoneId = zones().create({ name: 'etcd.internal', callerReference: `zone ${made}`, vpcs: [] }).id;
});

const send = (RequestType: CustomResourceEvent['RequestType'], more: Partial<CustomResourceEvent> = {}) =>
  sendEvent({
    RequestType,
    ResourceProperties: { HostedZoneId: zoneId, HostedZoneName: 'etcd.internal', Cluster: 'etcd' },
    ...more,
  });

test("an existing zone is associated with the cluster's VPC once, until the VPC is deleted", async () => {
  const vpcId = 'vpc-home';
  aws.localAws.services.vpcs.vpcs.put(vpcId, { vpcId, cidr: '10.42.0.0/16', tags: {} });
  const VPCRegion = 'eu-west-1';
  const others = { VPCId: 'vpc-of-others', VPCRegion } as const;
  const existing = zones().create({ name: 'shared.internal', callerReference: 'shared', vpcs: [others] });
  const ResourceProperties = {
    HostedZoneId: existing.id,
    HostedZoneName: 'shared.internal',
    Cluster: 'etcd',
    VpcId: vpcId,
    OwnVpc: 'true',
  };
  for (const RequestType of ['Create', 'Update'] as const)
    expect(await send(RequestType, { ResourceProperties })).toMatchObject({ Status: 'SUCCESS' });
  expect(zones().get(existing.id).vpcs).toEqual([others, { VPCId: vpcId, VPCRegion }]);
  expect(await send('Delete', { ResourceProperties: { ...ResourceProperties, OwnVpc: 'false' } })).toMatchObject({
    Status: 'SUCCESS',
  });
  expect(zones().get(existing.id).vpcs).toHaveLength(2);
  expect(await send('Delete', { ResourceProperties })).toMatchObject({ Status: 'SUCCESS' });
  expect(zones().get(existing.id).vpcs).toEqual([others]);
});

describe('when the stack is deleted', () => {
  test('the records of its cluster are deleted, so that the zone can be', async () => {
    put(recordsOf('etcd'));
    expect(await send('Delete', { PhysicalResourceId: 'as it was' })).toMatchObject({
      Status: 'SUCCESS',
      PhysicalResourceId: 'as it was',
    });
    expect(names()).toEqual(['etcd.internal. NS', 'etcd.internal. SOA']);
    expect(() => zones().delete(zoneId)).not.toThrow();
  });

  test('the records of two regions are deleted, too', async () => {
    put(recordsOf('etcd', 3, ['eu-west-1', 'eu-central-1']));
    expect(names()).toHaveLength(11);
    expect((await send('Delete'))?.Status).toBe('SUCCESS');
    expect(names()).toEqual(['etcd.internal. NS', 'etcd.internal. SOA']);
  });

  test('more records than fit into a batch or a page are deleted, too', async () => {
    const records = recordsOf('etcd', 1_300);
    put(records.slice(0, 900));
    put(records.slice(900));
    expect((await send('Delete'))?.Status).toBe('SUCCESS');
    expect(names()).toHaveLength(2);
  });

  test('records of another cluster and of an operator stay', async () => {
    put(recordsOf('etcd'));
    put(recordsOf('etcd-two'));
    put([{ name: 'www.etcd.etcd.internal.', type: 'A', ttlSeconds: 60, values: ['10.0.0.1'], routing: 'simple' }]);
    expect((await send('Delete'))?.Status).toBe('SUCCESS');
    expect(names().filter((name) => name.includes('.etcd-two.'))).toHaveLength(recordsOf('etcd-two').length);
    expect(names().filter((name) => name.includes('.etcd.etcd.'))).toEqual(['www.etcd.etcd.internal. A']);
  });

  test('records without the marker stay', async () => {
    const unmarked = recordsOf('etcd').filter(({ type }) => type !== 'TXT');
    put(unmarked);
    expect((await send('Delete'))?.Status).toBe('SUCCESS');
    expect(names()).toHaveLength(2 + unmarked.length);
  });

  test('a missing zone is not an error', async () => {
    zones().delete(zoneId);
    expect((await send('Delete'))?.Status).toBe('SUCCESS');
  });

  test('the deletion retries while Route 53 throttles requests, and fails with its error if it refuses', async () => {
    put(recordsOf('etcd'));
    const { disturbances } = aws.localAws.services;
    const refused = disturbances.add({ kind: 'error', service: 'route53', code: 'InvalidInput', statusCode: 400 });
    expect(await send('Delete')).toMatchObject({ Status: 'FAILED', Reason: expect.stringMatching(/^InvalidInput/) });
    refused.remove();
    // The SDK's back-off is a random share of a growing pause.
    const random = jest.spyOn(Math, 'random').mockReturnValue(0);
    onTestFinished(() => random.mockRestore());
    const slow = disturbances.add({ kind: 'throttle', service: 'route53', times: 2 });
    expect((await send('Delete'))?.Status).toBe('SUCCESS');
    expect([slow.applied, names().length]).toEqual([2, 2]);
    slow.remove();
  });

  test('the deletion starts again if an agent changed a record meanwhile', async () => {
    put(recordsOf('etcd'));
    const { disturbances } = aws.localAws.services;
    const raced = disturbances.add({
      kind: 'error',
      service: 'route53',
      operation: 'ChangeResourceRecordSets',
      code: 'InvalidChangeBatch',
      statusCode: 400,
      times: 1,
    });
    expect((await send('Delete'))?.Status).toBe('SUCCESS');
    expect([raced.applied, names().length]).toEqual([1, 2]);
    raced.remove();
  });
});

test('creating and updating change no record, and an update returns a new id if it replaces the resource', async () => {
  put(recordsOf('etcd'));
  const before = names();
  const created = await send('Create');
  expect(created).toMatchObject({ Status: 'SUCCESS', PhysicalResourceId: `${zoneId}/etcd.etcd.internal` });
  const moved = { HostedZoneId: zoneId, HostedZoneName: 'etcd.internal', Cluster: 'other' };
  const updated = await send('Update', { ResourceProperties: moved });
  expect(updated?.PhysicalResourceId).not.toBe(created?.PhysicalResourceId);
  expect(names()).toEqual(before);
});

describe('the negative TTL', () => {
  const soa = () =>
    zones()
      .get(zoneId)
      .recordSets.find(({ Type }) => Type === 'SOA');
  const deploy = (type: 'Create' | 'Update', NegativeTtlSeconds: string) =>
    send(type, {
      ResourceProperties: {
        HostedZoneId: zoneId,
        HostedZoneName: 'etcd.internal',
        Cluster: 'etcd',
        NegativeTtlSeconds,
      },
    });

  test("is lowered in an existing stack's own zone without a replacement, and never raised", async () => {
    const created = await send('Create');
    expect(soa()?.TTL).toBe(900);
    expect(await deploy('Update', '5')).toMatchObject({
      Status: 'SUCCESS',
      PhysicalResourceId: created?.PhysicalResourceId,
    });
    await deploy('Update', '10');
    const Value = 'ns-1536.awsdns-00.co.uk. awsdns-hostmaster.amazon.com. 1 7200 900 1209600 5';
    expect(soa()).toMatchObject({ TTL: 5, ResourceRecords: [{ Value }] });
  });
});

test.each([
  ['it has not taken them yet', '', false],
  ['another clone has them', ' home=eu-west-3 since=2020-01-01T00:00:00.000Z', false],
  ['it has taken them', ' home=eu-west-1 since=2020-01-01T00:00:00.000Z', true],
])("a clone's stack deletes only its own names: %s", async (_, owner, deletes) => {
  const empty = names();
  put(replaceMarkers(recordsOf('etcd'), 'etcd', `"etcd-appliance cluster=etcd${owner}"`));
  const all = names();
  const ResourceProperties = {
    HostedZoneId: zoneId,
    HostedZoneName: 'etcd.internal',
    Cluster: 'etcd',
    TakeOverNames: 'true',
  };
  expect(await send('Delete', { ResourceProperties })).toMatchObject({ Status: 'SUCCESS' });
  expect(names()).toEqual(deletes ? empty : all);
});
