import { readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { expect } from '@jest/globals';
import { eventually, type TestCluster } from '../support/cluster.ts';
import type { Member } from '../support/group.ts';

/** Replaces the binary that a member runs with one that exits, and waits for the crash loop. */
export async function breakRelease(cluster: TestCluster, member: Member | undefined): Promise<void> {
  const pid = Number(member?.status?.etcd.pid);
  const binary = readlinkSync(`/proc/${pid}/exe`);
  expect(binary).toContain(member?.instanceId);
  rmSync(binary);
  writeFileSync(binary, '#!/bin/sh\nexit 1\n', { mode: 0o755 });
  process.kill(pid, 'SIGKILL');
  await eventually('etcd exits repeatedly', async () =>
    (await cluster.members()).some(
      ({ instanceId, status }) => instanceId === member?.instanceId && status?.phase === 'crashLooping',
    ),
  );
}
