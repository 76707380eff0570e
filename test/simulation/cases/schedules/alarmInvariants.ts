/**
 * What the alarms promise (docs/monitoring.md#alarms), in every schedule: a lasting problem raises an alarm within five
 * minutes, some alarm stays on until it has ended, and planned work raises none.
 */
import { DescribeExecutionCommand } from '@aws-sdk/client-sfn';
import { listAlarms } from '../../../cluster/support/alarms.ts';
import { lockOf } from '../../../cluster/support/record.ts';
import type { Client } from './client.ts';
import { followArchive } from './promises.ts';
import type { Scenario } from './scenario.ts';
import type { Scene } from './scene.ts';

export const alarmWithinMs = 300_000;
const archiveIsLateAfterMs = 60_000;
/** CloudWatch changes states only once a minute. */
const checkEveryMs = 20_000;

/** Starts the checks. They end with the schedule. */
export function holdAlarmInvariants(scene: Scene, client: Client, scenario: Scenario, faultCount: number): void {
  const { cluster, watch } = scene;
  const hasAllAlarms = scenario.cluster.settings?.cloudWatch !== 'minimal';
  const isPlanned = faultCount === 0 && scenario.machine !== 'Drill' && (scenario.isPlanned ?? !scenario.story);
  const isOfDetour = (id: string): boolean => scenario.detours !== undefined && /(Failed|Aborted)$/.test(id);
  const isArchiveLate = followLateness(scene, client);
  /** The start of each current problem, by the monotonic clock: a story can set the calendar ahead. */
  const sinceMs = new Map<string, number>();
  let haltedToken: number | null = null;
  let before: readonly string[] = [];

  function noteProblem(problem: string, isThere: boolean): void {
    if (!isThere) sinceMs.delete(problem);
    else if (!sinceMs.has(problem)) sinceMs.set(problem, performance.now());
  }

  function checkAlarms(): void {
    const on = listAlarms(cluster);
    if (on.join() !== before.join()) watch.say('ALARMS', on.join(', ') || 'none');
    before = on;
    if (isPlanned && !on.every(isOfDetour)) watch.violated(`planned work has raised an alarm: ${on.join(', ')}`);
    const [overdue] = [...sinceMs].find(([, atMs]) => performance.now() - atMs >= alarmWithinMs) ?? [];
    // The promise begins with the first report of a leader, and ends with the stack.
    if (overdue !== undefined && on.length === 0 && listAlarms(cluster, 'OK').includes('NoLeader'))
      watch.violated(`${overdue} for five minutes, and no alarm is on`);
  }

  setInterval(() => noteProblem('the quorum has been lost', isQuorumLost(scene)), 1_000);
  setInterval(async () => {
    noteProblem('the archive has been late', hasAllAlarms && isArchiveLate());
    const token = await readHaltedToken(scene);
    // Another token is another halt.
    noteProblem('an operation has been halted', hasAllAlarms && token !== null && token === (haltedToken ?? token));
    haltedToken = token;
    checkAlarms();
  }, checkEveryMs);
}

function isQuorumLost({ serving, clusters }: Scene): boolean {
  return serving !== undefined && !clusters.some(({ world: { etcd } }) => etcd.leader && etcd.commits());
}

function followLateness(scene: Scene, client: Client): () => boolean {
  const readArchivedIndex = followArchive(scene);
  return () => {
    const index = readArchivedIndex();
    const waiting = index === null ? undefined : client.firstWriteAfter(index);
    return waiting !== undefined && Date.now() - waiting.atMs > archiveIsLateAfterMs;
  };
}

/** Returns the lock's token; null without a halt. A paused operation has succeeded, and a drill halts nothing. */
async function readHaltedToken({ cluster }: Scene): Promise<number | null> {
  try {
    const lock = await lockOf(cluster);
    if (lock?.holder === undefined || lock.isDrill) return null;
    const { status = '' } = await cluster.states.send(new DescribeExecutionCommand({ executionArn: lock.holder }));
    return ['FAILED', 'ABORTED', 'TIMED_OUT'].includes(status) ? lock.token : null;
  } catch {
    // A story has deleted the stack, or the table fails for all callers.
    return null;
  }
}
