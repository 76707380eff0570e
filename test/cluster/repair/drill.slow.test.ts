/** The command `drill` with real etcd and TLS. test/simulation/cases/health/drills.ts asserts the limits. */
import { afterAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { connectToRunningEtcd } from '../../../agent/clients/etcd/currentClient.ts';
import type { DrillReport } from '../../../tasks/drill/tasks.ts';
import { createdCluster, type TestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, startCli } from '../support/commands.ts';
import { frozenProcesses } from '../support/drills.ts';
import { settled } from '../support/group.ts';

let cluster: TestCluster;
afterAll(() => cluster?.close());

/** Returns what a drill must not change. */
async function readLasting(): Promise<object> {
  const members = await settled(cluster, 3);
  const { client } = await connectToRunningEtcd(members[0]?.address ?? '', 10_000);
  return { revision: await client.revision(), pids: members.map(({ status }) => status?.etcd.pid) };
}

test('a freeze needs consent, ends by itself, and writes no key', async () => {
  cluster = await createdCluster({ members: 3, etcd: latestPatch('3.5'), tls: true });
  keepEndpoints(cluster);
  const before = await readLasting();
  expect(await startCli(cluster, 'drill freeze').ended).toMatchObject({ code: 2 });

  // A busy machine can refuse a drill, or miss a limit.
  const { code, report } = await within(120_000, 'a drill with a report', async () => {
    const ended = await startCli(cluster, 'drill freeze', '--seconds', '10', '--yes', '--json').ended;
    const { report } = JSON.parse(ended.stdout) as { report: DrillReport | null };
    return report === null ? Promise.reject(new Error(ended.text)) : { code: ended.code, report };
  });
  expect(code).toBe(report.verdict === 'passed' ? 0 : 1);
  expect(await readLasting()).toEqual(before);
  expect(frozenProcesses(cluster)).toEqual([]);
});
