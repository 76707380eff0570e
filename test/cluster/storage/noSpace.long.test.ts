/** A database at its quota: the agents report one problem, disarm alarms of removed members and free old history. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { createEtcdClient } from '../../../agent/clients/etcd/etcdClient.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { createdCluster, type TestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, problemsNow } from '../support/commands.ts';
import { settled, terminate } from '../support/group.ts';
import { putItem, setInRecord } from '../support/record.ts';

const etcd = latestPatch('3.5');
const quotaMiB = 24;
const quotaBytes = quotaMiB * 1024 ** 2;
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd, settings: { minimumHistoryMinutes: 60 } });
  keepEndpoints(cluster);
});
afterAll(() => cluster?.close());

const clientAt = (address: string) => createEtcdClient({ address, version: etcd, timeoutMs: 5_000 });

test('the agents report a full database as one problem, and disarm the alarm of a removed member', async () => {
  await setInRecord(cluster, 'settings', 'quotaMiB', quotaMiB);
  const [first] = await within(120_000, 'all members have the quota', async () => {
    const members = await cluster.members();
    return members.every(({ status }) => status?.database?.quotaBytes === quotaBytes) && members;
  });
  await settled(cluster, 3);
  const address = first?.address ?? '';
  const fill = async () => {
    for (let round = 0; round < 3_000; round++) await write(address, etcd, `key${round % 5}`, 'x'.repeat(20_000));
  };
  await expect(fill()).rejects.toThrow(/space exceeded/);

  const found = await within(60_000, 'the leader’s agent reports the full database', async () => {
    const problems = await problemsNow(cluster);
    return /bytes of the database/.test(problems[0]?.text ?? '') && problems;
  });
  expect(found).toEqual([
    {
      code: 'no-space',
      heading: 'no-space',
      ways: [],
      text: expect.stringMatching(
        /^writes are refused: NOSPACE \(.*i-[0-9a-f]+ \d+ of 25165824.*\); there is no history older than minimumHistoryMinutes to free: delete keys and compact, or raise quotaMiB$/,
      ),
    },
  ]);

  const [named] = await clientAt(address).alarms();
  const members = await cluster.members();
  const removed = members.find(({ status }) => status?.member?.id === named?.memberId);
  const [left] = members.filter((one) => one !== removed);
  await terminate(cluster, removed?.instanceId ?? '');
  await within(120_000, 'the alarm of the removed member is disarmed', async () => {
    const client = clientAt(left?.address ?? '');
    const listed = (await client.members()).members.map(({ id }) => id);
    const alarms = await client.alarms();
    return !listed.includes(named?.memberId ?? '') && alarms.every(({ memberId }) => listed.includes(memberId));
  });
});

test('the agents free history that is older than an hour, and writes succeed again', async () => {
  const [member] = await within(120_000, 'three members serve', async () => {
    const members = await cluster.members();
    return members.length === 3 && members.every(({ status }) => status?.answersReads) && members;
  });
  const address = member?.address ?? '';
  // Simulates a revision that the agents recorded an hour ago.
  const revision = await clientAt(address).revision();
  const marks = [{ atMs: Date.now() - 61 * 60_000, revision }];
  const clusterId = member?.status?.member?.clusterId;
  await putItem(cluster, { cluster: cluster.outputs.ClusterName, item: 'revisions', clusterId, marks });
  await within(240_000, 'every database is small again', async () => {
    // etcd accepts some small values before it rejects writes again, which triggers the compaction.
    await write(address, etcd, 'after', 'x'.repeat(20_000)).catch(() => null);
    const members = await cluster.members();
    return members.every(({ status }) => (status?.database?.bytes ?? quotaBytes) < quotaBytes / 2);
  });
  await within(120_000, 'a write', () => write(address, etcd, 'after', 'x'.repeat(20_000)).then(() => true));
  expect(await read(address, etcd, 'key4')).toBe('x'.repeat(20_000));
  await within(60_000, 'no problems', async () => (await problemsNow(cluster)).length === 0);
});
