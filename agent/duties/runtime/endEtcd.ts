/** Which signals end etcd, by the purpose of the stop. */
import type { StopPurpose } from '#model/rules/stopping.ts';
import type { Clock } from '../../host/clock.ts';
import type { EtcdProcess } from '../../host/etcdProcess.ts';

interface Ending {
  /** From SIGTERM to SIGKILL. */
  readonly graceMs: number;
  /** When SIGQUIT makes Go print the stacks of all goroutines and exit: before SIGTERM, or this long after it. */
  readonly stacks?: 'first' | number;
}

/** etcd needs a second or two to hand over and to flush its data. */
const usualEnding: Ending = { graceMs: 20_000 };
/** With TLS, etcd waits for a stalled stream until it is killed, and its database grows meanwhile. */
const withStalledStream: Ending = { graceMs: 3_000 };
const endings: Readonly<Partial<Record<StopPurpose, Ending>>> = {
  /** etcd would wait 7 s for its open streams, such as those that renew leases. No request on them can succeed. */
  cutOff: { graceMs: 1_000 },
  snapshotStream: withStalledStream,
  snapshotStreamWithoutSpace: withStalledStream,
  hung: { graceMs: 1_000, stacks: 'first' },
  /**
   * A thread that waits for the volume outlives a kill, and keeps all sockets open. So etcd must close them itself,
   * which it does after SIGTERM and those 7 s, before it touches the disk (embed: Etcd.Close).
   */
  stalledDisk: { graceMs: 12_000, stacks: 10_000 },
};
const printsStacksWithinMs = 2_000;

export interface RunningEtcd extends Pick<EtcdProcess, 'stop'> {
  /** Never throws. */
  requestStacks(): Promise<void>;
  /** Resolves when the exit is reported, a moment after the process is gone. */
  readonly exited: Promise<unknown>;
}

/** Resolves when the process is gone, however long that takes: no second etcd may start beside it. */
export async function endEtcd(purpose: StopPurpose, etcd: RunningEtcd, clock: Clock): Promise<void> {
  const { graceMs, stacks } = endings[purpose] ?? usualEnding;
  const runsAfter = (ms: number) => Promise.race([etcd.exited.then(() => false), clock.sleep(ms).then(() => true)]);
  if (stacks === 'first') {
    await etcd.requestStacks();
    if (!(await runsAfter(printsStacksWithinMs))) return;
  }
  const printed =
    typeof stacks === 'number' && runsAfter(stacks).then((runs) => (runs ? etcd.requestStacks() : undefined));
  await etcd.stop(graceMs);
  await etcd.exited;
  // The signal must not reach the next process.
  await printed;
}
