/** Crashes that the agents repair at once are still reported. The test kills etcd in place of Linux. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { callEtcd } from '../../../agent/clients/etcd/etcdCall.ts';
import { readResidentBytes } from '../../../agent/host/processes.ts';
import { write } from '../../../infra/local/rehearse/kv.ts';
import { listAlarms } from '../support/alarms.ts';
import { createdCluster, statusOf, type TestCluster, within } from '../support/cluster.ts';
import { findingsNow, keepEndpoints } from '../support/commands.ts';
import { leaderFirst, type Member, settled } from '../support/group.ts';

const etcd = latestPatch('3.6');
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd });
  keepEndpoints(cluster);
});
afterAll(() => cluster?.close());

async function kill({ address, status }: Member): Promise<void> {
  process.kill(status?.etcd.pid ?? Number.NaN, 'SIGKILL');
  await within(60_000, 'etcd runs again', async () => (await statusOf(address))?.etcd.starts !== status?.etcd.starts);
  await settled(cluster, 3);
}

const readCrashWarnings = () =>
  within(60_000, 'no problems', async () => {
    const { problems, warnings } = await findingsNow(cluster);
    return problems.length === 0 && warnings.filter(({ text }) => text.includes('has crashed'));
  });

test('one crash on each member is a warning that outlasts an agent, names memory, and raises an alarm', async () => {
  const [leader, first, second] = leaderFirst(await settled(cluster, 3));
  await kill(first);
  const machine = cluster.localAws.services.ec2.machine(first.instanceId);
  const agentPid = machine?.agentPid() ?? Number.NaN;
  process.kill(agentPid, 'SIGTERM');
  await within(60_000, 'another agent', async () => ![agentPid, null].includes(machine?.agentPid() ?? null));
  expect(await readCrashWarnings()).toEqual([
    {
      text: expect.stringContaining(`1 on ${first.instanceId}`),
      code: 'member-crash-looping',
      page: 'docs/runbook.md#member-crash-looping',
      ways: [],
    },
  ]);

  for (let key = 0; key < 200; key++) await write(leader.address, etcd, `key${key}`, 'x'.repeat(100_000));
  const body = { key: btoa('key'), range_end: btoa('kez') };
  const readAll = () =>
    callEtcd({ address: second.address, version: etcd, path: '/kv/range', body, timeoutMs: 60_000 });
  await within(120_000, 'large reads fill the memory', async () => {
    await Promise.allSettled(Array.from({ length: 12 }, readAll));
    return (readResidentBytes(second.status?.etcd.pid ?? 0) ?? 0) > 300 * 1024 ** 2;
  });
  await sleep(1_000);
  await kill(second);
  expect(await readCrashWarnings()).toEqual([
    {
      text: expect.stringMatching(/2 times.*lack of memory/),
      code: 'memory-low',
      page: 'docs/runbook.md#memory-low',
      ways: [],
    },
  ]);
  expect(listAlarms(cluster)).not.toContain('MemberCrashLooping');

  await kill(leader);
  await within(300_000, 'the alarm', async () => listAlarms(cluster).includes('MemberCrashLooping'));
});
