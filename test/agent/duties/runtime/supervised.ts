/** A supervisor of a fake process, with fake timers. */

import { jest } from '@jest/globals';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import { createSupervisor, type Supervised } from '../../../../agent/duties/runtime/supervise.ts';
import type { EtcdCommand, EtcdExitReport } from '../../../../agent/host/etcdProcess.ts';
import { areTimersFake, useTimersWithSleep } from '../../../fakes/time.ts';
import type { Partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';

export const old: EtcdCommand = { binary: 'old', arguments: [], dataDir: '/data' };
export const pass = (ms: number) => jest.advanceTimersByTimeAsync(ms);

/** @param pid of an etcd that runs already */
export function supervised(
  state: string | null = null,
  pid: number | null = null,
  more: Partial<Supervised> = {},
  parts: Partly<AgentContext> = {},
) {
  if (!areTimersFake()) useTimersWithSleep();
  const done: string[] = [];
  let startedAtMs = 0;
  let listener = (_: EtcdExitReport) => {};
  const exit = (how: string, reportedAfterMs = 0) => {
    pid = null;
    setTimeout(listener, reportedAfterMs, { startedAtMs, exitedAtMs: performance.now(), how });
  };
  const etcd = {
    pid: () => pid,
    adopt: async () => pid !== null,
    start: jest.fn(async ({ binary }: EtcdCommand) => {
      [pid, startedAtMs] = [7, performance.now()];
      done.push(`start ${binary}`);
    }),
    stop: jest.fn(async () => {
      done.push('stop');
      exit('SIGTERM', 10);
    }),
    lastOutput: jest.fn(async () => 'panic: bad page'),
    onExit: (given: typeof listener) => (listener = given),
  };
  const decide = jest.fn<Supervised['beforeStart']>(async (command) => command);
  const log = jest.fn();
  const supervisor = createSupervisor(contextWith({ log, ...parts }), {
    etcd,
    state,
    versionOf: ({ binary }) => binary,
    beforeStart: decide,
    requestStacks: async () => void done.push('stacks'),
    ...more,
  });
  /** Ends etcd after each wait, and leaves 1 ms for a restart without back-off. */
  async function crash(afterMs = [0], how = 'exit 1'): Promise<void> {
    for (const ms of afterMs) {
      await pass(ms);
      exit(how);
      await pass(1);
    }
  }
  return { supervisor, etcd, decide, log, done, crash };
}

export async function running(state: string | null = null) {
  const world = supervised(state);
  const { givenUp } = await world.supervisor.keepRunning(old);
  world.done.length = 0;
  return { ...world, givenUp };
}
