/** The crashes that the supervisor reports, across restarts of the agent. */
import { expect, test } from '@jest/globals';
import { createCrashLog } from '../../../../agent/duties/runtime/crashLog.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { markersOnRoot } from '../../../../agent/host/markers.ts';
import { resultAfter } from '../../../fakes/time.ts';
import { newFolder } from '../../../folders.ts';
import { contextWith } from '../context.ts';
import { old, supervised } from './supervised.ts';

function instance() {
  const layout = layoutBelow(newFolder());
  /** @param pid of an etcd that runs already */
  async function startAgent({ followsCrash = false, pid = null as number | null } = {}) {
    const crashLog = createCrashLog(contextWith({ layout }));
    crashLog.noteAgentStart(followsCrash);
    const world = supervised(layout.state, pid, { crashLog });
    await world.supervisor.keepRunning(old);
    const counts = () => ({ etcd: crashLog.recent().etcd?.count ?? 0, agent: crashLog.recent().agent?.count ?? 0 });
    return { ...world, counts };
  }
  return { startAgent, markers: markersOnRoot(layout.state) };
}

test('crashes that make no crash loop are counted, also by the next agent', async () => {
  const { startAgent } = instance();
  const first = await startAgent();
  await first.crash([300_000, 300_000]);
  const second = await startAgent({ pid: 7 });
  await second.crash([300_000], 'SIGKILL');
  expect([second.supervisor.crashLooping, second.counts()]).toEqual([false, { etcd: 3, agent: 0 }]);
});

test("the agent's restarts, an operator's stop and the kill of a drill do not count, but the next kill does", async () => {
  const { startAgent, markers } = instance();
  const { supervisor, crash, counts } = await startAgent();
  await resultAfter(5_000, supervisor.restart('settings'));
  await resultAfter(5_000, supervisor.restart('hung'));
  await crash([70_000], 'exit 0 or SIGTERM');
  markers.drill.write({ token: 4, causedAt: new Date().toISOString() });
  await crash([100], 'SIGKILL');
  expect(counts().etcd).toBe(0);
  await crash([5_000], 'SIGKILL');
  expect(counts().etcd).toBe(1);
});

test('a crash of etcd together with its agent is counted once, and a reboot is not', async () => {
  const { startAgent } = instance();
  await startAgent();
  expect((await startAgent()).counts()).toEqual({ etcd: 0, agent: 0 });
  expect((await startAgent({ followsCrash: true, pid: 7 })).counts()).toEqual({ etcd: 0, agent: 1 });
  const { counts, crash, decide } = await startAgent({ followsCrash: true });
  expect(counts()).toEqual({ etcd: 1, agent: 2 });
  decide.mockResolvedValue({ hold: 'its disk is full' });
  await crash();
  expect((await startAgent({ followsCrash: true })).counts()).toEqual({ etcd: 2, agent: 3 });
});
