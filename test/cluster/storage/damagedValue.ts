/** Damages the value of the key `account` on one member. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPidFile, readStartTime } from '../../../agent/host/processes.ts';
import { read } from '../../../infra/local/rehearse/kv.ts';
import { eventually, type TestCluster, within } from '../support/cluster.ts';
import type { Member } from '../support/group.ts';
import { layoutOf } from '../support/instanceFiles.ts';

export const right = 'balance=100';
export const wrong = 'balance=900';

/** Changes a value in a member's database while the agent is stopped. bbolt has no checksum for such pages. */
export async function damage(
  cluster: TestCluster,
  { instanceId, address, status }: Member,
  etcd: string,
): Promise<void> {
  const layout = layoutOf(cluster, instanceId);
  const [agent, pid] = [readPidFile(join(layout.run, 'agent.pid')), status?.etcd.pid];
  if (agent === null || !pid) throw new Error(`${instanceId} has no agent or no etcd`);
  process.kill(agent.pid, 'SIGSTOP');
  try {
    process.kill(pid, 'SIGKILL');
    await eventually('etcd has ended', async () => readStartTime(pid) === null);
    const file = join(layout.dataDir, 'member/snap/db');
    const database = readFileSync(file, 'latin1');
    if (!database.includes(right)) throw new Error(`${right} is not in the database yet`);
    writeFileSync(file, database.replaceAll(right, wrong), 'latin1');
  } finally {
    process.kill(agent.pid, 'SIGCONT');
  }
  await within(
    60_000,
    `${instanceId} returns the wrong value`,
    async () => (await read(address, etcd, 'account').catch(() => null)) === wrong,
  );
}
