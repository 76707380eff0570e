/** Members with different election timeouts, as while their agents apply a new timing. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { readArguments, readPidFile } from '../../../agent/host/processes.ts';
import { write } from '../../../infra/local/rehearse/kv.ts';
import { createdCluster, type TestCluster, within } from '../support/cluster.ts';
import { leaderFirst, type Member, settled } from '../support/group.ts';
import { pause } from '../support/instanceFaults.ts';
import { layoutOf } from '../support/instanceFiles.ts';
import { putItem } from '../support/record.ts';

const etcd = '2.3.8';
const timing = { heartbeatIntervalMs: 500, electionTimeoutMs: 5_000 };
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd });
});
afterAll(() => cluster?.close());

test('a member with a shorter timeout than the others, which lacks entries, does not keep them without a leader', async () => {
  const members = leaderFirst(await settled(cluster, 3));
  const [, behind] = members;
  const agent = readPidFile(join(layoutOf(cluster, behind.instanceId).run, 'agent.pid'))?.pid ?? 0;
  const server = behind.status?.etcd.pid ?? 0;
  const stopped: number[] = [];
  const stop = (pid: number) => {
    process.kill(pid, 'SIGSTOP');
    stopped.push(pid);
  };
  const goOn = () => {
    for (const pid of stopped.splice(0)) process.kill(pid, 'SIGCONT');
  };
  try {
    // Without its agent, it keeps the old timeout.
    stop(agent);
    await putItem(cluster, { cluster: cluster.outputs.ClusterName, item: 'timing', ...timing, roundTripMs: 300 });
    await within(120_000, 'the others have the new timeout', async () => (await restarted()).length === 2);
    stop(server);
    const leader = await within(60_000, 'another member leads', async () =>
      (await restarted()).find(({ status }) => status?.member?.isLeader),
    );
    // If it has led, it would wake as a leader, which does not campaign. So it first learns of the new leader.
    process.kill(server, 'SIGCONT');
    await within(60_000, 'it follows', () => write(behind.address, etcd, 'key', 'earlier').then(() => true));
    process.kill(server, 'SIGSTOP');
    // More than the buffers of its connections can hold.
    for (let n = 0; n < 40; n++) await write(leader.address, etcd, 'key', 'x'.repeat(500_000));
    // The others are a quorum, but only the one with the longer timeout can be elected.
    const hung = await pause(cluster.localAws, leader.instanceId);
    goOn();
    const last = members.find(({ instanceId }) => ![behind.instanceId, leader.instanceId].includes(instanceId));
    await within(300_000, 'a write succeeds', () => write(last?.address ?? '', etcd, 'key', 'later').then(() => true));
    hung.end();
  } finally {
    goOn();
  }
  await settled(cluster, 3);
  expect((await restarted()).length).toBe(3);
});

/** Returns the members whose etcd runs with the new timeout. */
async function restarted(): Promise<readonly Member[]> {
  const wanted = `--election-timeout=${timing.electionTimeoutMs}`;
  return (await cluster.members()).filter(({ status }) => readArguments(status?.etcd.pid ?? 0).includes(wanted));
}
