import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import type { ReportedProgress } from '../../../../agent/clients/etcd/etcdProgress.ts';
import { createCutOffWatch } from '../../../../agent/duties/health/cutOffWatch.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import { partly } from '../../../partly.ts';

const state = mkdtempSync(join(tmpdir(), 'cut-off-'));
afterAll(() => rmSync(state, { recursive: true }));

type Hanging = 'nothing' | 'etcd' | 'the instance';

/** Watches a member that stands still while another one commits. */
function watchMember(leaderId: string | null) {
  let nowMs = 0;
  let answeredAtMs = 0;
  const context = partly<AgentContext>({
    identity: { instanceId: 'i-1' },
    layout: { state },
    supervisor: { pid: 1, version: '3.5.36' },
    notes: { voters: () => ['i-1', 'i-2'] },
    clock: { monotonicMs: () => nowMs },
    record: {
      readPresence: async () => ({ at: new Date(nowMs).toISOString(), progress: { clusterId: 'c', commit: nowMs } }),
    },
  });
  const progress = partly<ReportedProgress>({ clusterId: 'c', commit: 1, leaderId });
  // The agent keeps the last answer for some seconds.
  const lastAnswer = () => (nowMs - answeredAtMs <= 5_000 ? { ...progress, atMs: answeredAtMs } : null);
  const watch = createCutOffWatch(context, lastAnswer);
  async function passSeconds(seconds: number, hanging: Hanging) {
    for (let second = 0; second < seconds; second++) {
      nowMs += 1_000;
      if (hanging === 'nothing') answeredAtMs = nowMs;
      if (hanging !== 'the instance') await watch.round();
    }
  }
  return { passSeconds, isLeftBehind: () => watch.leftBehind() !== null };
}

test.each<[Hanging, string | null]>([
  ['etcd', 'a'],
  ['etcd', null],
  ['the instance', 'a'],
  ['the instance', null],
])('after a hang of %s, a member gets time to catch up: leader %s', async (hanging, leaderId) => {
  const { passSeconds, isLeftBehind } = watchMember(leaderId);
  await passSeconds(2, 'nothing');
  await passSeconds(6, hanging);
  await passSeconds(4, 'nothing');
  expect(isLeftBehind()).toBe(false);
  await passSeconds(10, 'nothing');
  expect(isLeftBehind()).toBe(true);
});
