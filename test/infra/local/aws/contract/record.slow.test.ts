/** The cluster record in DynamoDB: the code of the agent and of the tasks, on the same table. */

import { DynamoDB, paginateQuery } from '@aws-sdk/client-dynamodb';
import { unmarshall } from '@aws-sdk/util-dynamodb';
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';
import { type AgentSettings, agentSettings, laterDefaults } from '#model/record/clusterSettings.ts';
import type { BootstrapRecord, LockRecord } from '#model/record/record.ts';
import { type ClusterRecord, createRecord } from '../../../../../agent/clients/aws/record.ts';
import { clearAccountCaches } from '../../../../../tasks/aws/clients.ts';
import * as tasks from '../../../../../tasks/aws/record.ts';
import { savedEnvironment } from '../../../../environment.ts';
import { createTable } from '../tables.ts';
import { agentOf, describeTargets } from './target.ts';

const TableName = 'records';
let clusters = 0;

describeTargets('the cluster record', (target) => {
  let database: DynamoDB;
  let agent: ClusterRecord;
  let cluster: string;
  const restoreEnvironment = savedEnvironment();

  beforeAll(async () => {
    const { endpoint, region, credentials } = target.client;
    database = new DynamoDB(target.client);
    await createTable(database, TableName, 'cluster', 'item');
    Object.assign(process.env, {
      AWS_ENDPOINT_URL: endpoint,
      AWS_REGION: region,
      AWS_ACCESS_KEY_ID: credentials.accessKeyId,
      AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
      TABLE: TableName,
    });
    clearAccountCaches();
  });
  afterAll(restoreEnvironment);

  beforeEach(() => {
    cluster = `cluster-${++clusters}`;
    Object.assign(process.env, { CLUSTER: cluster, REGIONS: target.client.region });
    agent = recordOf('i-1');
  });

  function recordOf(instanceId: string): ClusterRecord {
    const { region } = target.client;
    const place = {
      address: '127.0.0.10',
      zone: 'eu-west-1a',
      region,
      bucket: 'none',
      signerArn: '',
      homeRegion: region,
    };
    const identity = { ...place, instanceId, cluster, table: TableName };
    return createRecord(agentOf(target), identity);
  }

  async function items(prefix: string): Promise<Record<string, unknown>[]> {
    const found: Record<string, unknown>[] = [];
    const query = {
      TableName,
      ConsistentRead: true,
      KeyConditionExpression: '#cluster = :cluster AND begins_with(#item, :prefix)',
      ExpressionAttributeNames: { '#cluster': 'cluster', '#item': 'item' },
      ExpressionAttributeValues: { ':cluster': { S: cluster }, ':prefix': { S: prefix } },
    };
    for await (const { Items = [] } of paginateQuery({ client: database }, query)) {
      found.push(...Items.map((item) => unmarshall(item)));
    }
    return found;
  }

  test('is empty at first', async () => {
    expect(await tasks.readItem('bootstrap')).toBeNull();
    expect(await tasks.readItem('lock')).toBeNull();
    for (const item of ['bootstrap', 'lock', 'settings', 'membership'] as const)
      expect(await agent.read(item)).toBeNull();
    expect(await agent.readStarted('i-1')).toBeNull();
  });

  test('has one bootstrap, which is marked as created once, and the agent reads what the task wrote', async () => {
    const member = {
      name: 'i-1',
      instanceId: 'i-1',
      zone: 'eu-west-1a',
      address: '10.0.0.1',
      peerUrl: 'http://10.0.0.1:2380',
      clientUrl: 'http://10.0.0.1:2379',
    };
    const record: BootstrapRecord = {
      cluster,
      item: 'bootstrap',
      clusterToken: 'etcd-1',
      etcdVersion: '3.5.36',
      members: [member],
      writtenAt: '2026-01-01T00:00:00.000Z',
      writtenBy: 'arn:first',
    };
    expect(await tasks.writeCreatedOnce('2026-01-01T00:00:01.000Z')).toBe(false);
    expect(await tasks.writeBootstrapOnce(record)).toBe(true);
    expect(await tasks.writeBootstrapOnce({ ...record, writtenBy: 'arn:second' })).toBe(false);
    expect(await agent.read('bootstrap')).toEqual(record);
    expect(await tasks.writeCreatedOnce('2026-01-01T00:00:01.000Z')).toBe(true);
    expect(await tasks.writeCreatedOnce('2026-01-01T00:00:02.000Z')).toBe(false);
    const created = { ...record, createdAt: '2026-01-01T00:00:01.000Z' };
    expect(await tasks.readItem('bootstrap')).toEqual(created);
    expect(await agent.read('bootstrap')).toEqual(created);
  });

  test('has settings that each deployment overwrites', async () => {
    const settings = {
      cluster,
      item: 'settings' as const,
      groupName: 'group',
      members: 3,
      regions: [{ region: 'eu-west-1', members: 3 }],
      stackId: 'arn:stack',
      hostedZone: { id: 'Z1', name: 'etcd.internal' },
      copyRegion: 'none',
      ...(Object.fromEntries(agentSettings.map((name) => [name, 1])) as AgentSettings),
      ...laterDefaults,
      advertiseNames: false,
      logGroupName: '/etcd-appliance/etcd',
      agentSha256: 'a1b2',
      writtenAt: '2026-01-01T00:00:00.000Z',
    };
    await tasks.putSettings(settings);
    await tasks.putSettings({ ...settings, members: 5 });
    expect(await agent.read('settings')).toEqual({ ...settings, members: 5 });
  });

  test('allows one replacement of a member for its data per day, and lets that member retry', async () => {
    const other = recordOf('i-2');
    expect(await agent.claimDataReplacement('a1')).toBe(true);
    expect(await other.claimDataReplacement('b2')).toBe(false);
    expect(await agent.claimDataReplacement('a1')).toBe(true);
    expect(await agent.read('data-replacement')).toMatchObject({ memberId: 'a1', name: 'i-1' });

    const Key = { cluster: { S: cluster }, item: { S: 'data-replacement' } };
    const at = new Date(Date.now() - 25 * 3_600_000).toISOString();
    const change = { UpdateExpression: 'SET #at = :at', ExpressionAttributeNames: { '#at': 'at' } };
    const values = { ExpressionAttributeValues: { ':at': { S: at } } };
    await database.updateItem({ TableName, Key, ...change, ...values });
    expect(await other.claimDataReplacement('b2')).toBe(true);
  });

  test('gives the lock to one of several concurrent callers, and only with the last state they read', async () => {
    const free: LockRecord = { cluster, item: 'lock', token: 0 };
    const held: LockRecord = {
      ...free,
      holder: 'arn:a',
      purpose: 'upgrade',
      token: 1,
      allowsJoining: true,
      leaseUntilMs: 5e12,
    };
    const again: LockRecord = { ...free, holder: 'arn:b', token: 2 };
    expect(await tasks.replaceLock(null, held)).toBe(true);
    expect(await tasks.replaceLock(null, again)).toBe(false);
    expect(await tasks.replaceLock({ ...held, token: 0 }, again)).toBe(false);
    expect(await tasks.replaceLock({ ...held, holder: 'arn:c' }, again)).toBe(false);
    expect(await tasks.replaceLock({ ...free, token: 1 }, again)).toBe(false);
    expect(await agent.read('lock')).toEqual(held);
    const released: LockRecord = { ...free, token: 1 };
    expect(await tasks.replaceLock(held, released)).toBe(true);
    expect(await agent.read('lock')).toEqual(released);
    expect(await tasks.replaceLock(held, again)).toBe(false);
    const racers = ['arn:x', 'arn:y', 'arn:z', 'arn:w'];
    const won = await Promise.all(racers.map((holder) => tasks.replaceLock(released, { ...free, holder, token: 2 })));
    expect(won.filter(Boolean)).toHaveLength(1);
    expect((await tasks.readItem('lock'))?.holder).toBe(racers[won.indexOf(true)]);
  });

  test('keeps the first claim of a member', async () => {
    expect(await agent.claimStart('i-1', 'mine', 'eu-west-1a')).toBe(true);
    expect(await agent.claimStart('i-1', 'mine', 'eu-west-1a')).toBe(true);
    expect(await agent.claimStart('i-1', 'other', 'eu-west-1a')).toBe(false);
    expect(await agent.readStarted('i-1')).toMatchObject({ cluster, item: 'started#i-1', claim: 'mine' });
    expect(await agent.claimStart('i-2', 'other', 'eu-west-1a')).toBe(true);
  });

  test('lets one agent at a time change the membership', async () => {
    const held = { holder: 'i-1', purpose: 'join', token: 1, untilMs: 5e12 };
    expect(await agent.replaceTurn(null, held)).toBe(true);
    expect(await recordOf('i-2').replaceTurn(null, { ...held, holder: 'i-2' })).toBe(false);
    const seen = await agent.read('membership');
    expect(seen).toEqual({ cluster, item: 'membership', ...held });
    const free = { token: 1, newMember: { peerUrl: 'http://10.0.0.9:2380', instanceId: 'i-9' }, changedAtMs: 4e12 };
    expect(await agent.replaceTurn(seen, free)).toBe(true);
    expect(await agent.replaceTurn(seen, free)).toBe(false);
    const idle = await recordOf('i-2').read('membership');
    expect(idle).toEqual({ cluster, item: 'membership', ...free });
    const won = await Promise.all(
      ['i-2', 'i-3', 'i-4'].map((holder) => recordOf(holder).replaceTurn(idle, { holder, token: 2 })),
    );
    expect(won.filter(Boolean)).toHaveLength(1);
  });

  test('appends to the audit trail, but the same event of a task only once', async () => {
    const entry = { at: '2026-01-01T00:00:00.000Z', who: 'arn:a', what: 'lock taken', why: 'upgrade' };
    await tasks.audit({ ...entry, after: { token: 1 } }, 'arn:a/1');
    await tasks.audit({ ...entry, after: { token: 1 } }, 'arn:a/1');
    await tasks.audit(entry, 'arn:a/2');
    await agent.audit({ what: 'member added', why: 'the group grew', before: ['a'], after: ['a', 'b'] });
    const trail = await items('audit#');
    expect(trail.map(({ who, what, before, after }) => ({ who, what, before, after }))).toEqual([
      { who: 'arn:a', what: 'lock taken', after: { token: 1 } },
      { who: 'arn:a', what: 'lock taken' },
      { who: 'i-1', what: 'member added', before: ['a'], after: ['a', 'b'] },
    ]);
    expect(trail[0]).toEqual({ ...entry, cluster, item: `audit#${entry.at}#arn:a/1`, after: { token: 1 } });
  });
});
