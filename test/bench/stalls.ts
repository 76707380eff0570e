/** Finds the times at which requests were slow, and describes what the agents, etcd and the machine did then. */
import { readFileSync } from 'node:fs';
import type { TestCluster } from '../cluster/support/cluster.ts';
import { layoutOf } from '../cluster/support/instanceFiles.ts';
import type { TimedRequest } from '../goLoad/load.ts';
import type { MachineLoad } from './machineLoad.ts';

/** Times are epoch milliseconds. */
export interface Activity {
  readonly what: string;
  readonly fromMs: number;
  readonly toMs: number;
}

interface Stall {
  readonly fromMs: number;
  toMs: number;
  longestMs: number;
  requests: number;
}

const slowMs = 50;
/** A line of a log is written shortly after what it reports. */
const loggedWithinMs = 200;

/** Joins the slow requests that overlap. */
export function stallsIn(requests: readonly TimedRequest[]): readonly Stall[] {
  const stalls: Stall[] = [];
  for (const { atMs, tookMs } of requests.filter((one) => one.tookMs > slowMs).sort((a, b) => a.atMs - b.atMs)) {
    if (atMs > (stalls.at(-1)?.toMs ?? 0)) stalls.push({ fromMs: atMs, toMs: atMs, longestMs: 0, requests: 0 });
    const stall = stalls.at(-1) as Stall;
    stall.toMs = Math.max(stall.toMs, atMs + tookMs);
    stall.longestMs = Math.max(stall.longestMs, tookMs);
    stall.requests++;
  }
  return stalls;
}

/** Returns a line for a stall. @param beganMs of its period */
export function describeStall(
  { fromMs, toMs, longestMs, requests }: Stall,
  beganMs: number,
  activities: readonly Activity[],
  machine: MachineLoad,
): string {
  const during = activities.filter((one) => one.fromMs <= toMs + loggedWithinMs && one.toMs >= fromMs);
  const { ms, ...counters } = machine.between(fromMs, toMs);
  const load = Object.entries(counters).map(([name, value]) => `${name} ${Math.max(0, Math.round(value))}`);
  const what = [...new Set(during.map((one) => one.what))].join('; ') || 'nothing is logged';
  const when = `at ${((fromMs - beganMs) / 1_000).toFixed(1)} s`;
  return `${when}: ${Math.round(longestMs)} ms, ${requests} requests: ${what}\n    of ${ms} ms: ${load.join(', ')}`;
}

/** Returns the lines in the logs of all agents and members. One that has a duration begins that much earlier. */
export async function loggedActivities(cluster: TestCluster): Promise<readonly Activity[]> {
  return (await cluster.localAws.instances()).flatMap(({ instanceId }, index) => {
    const { agentLog, etcdLog } = layoutOf(cluster, instanceId);
    return [...activitiesIn(agentLog, `agent ${index + 1}`), ...activitiesIn(etcdLog, 'etcd')];
  });
}

/** etcd logs these for each slow request. They are effects. */
const slowRequest = /^trace\[|^apply request took too long|^waiting for ReadIndex/;

/** etcd writes JSON from 3.5 on. */
function activitiesIn(file: string, who: string): Activity[] {
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  return lines
    .filter((line) => line.startsWith('{'))
    .flatMap((line) => {
      const {
        time,
        ts,
        event,
        msg,
        took,
        tookMs,
        'response type': method = '',
        'time spent': spent,
      } = JSON.parse(line);
      if (slowRequest.test(msg) || method.includes('.KV/')) return [];
      const toMs = Date.parse(time ?? ts);
      return { what: `${who}: ${method || event || msg}`, fromMs: toMs - (tookMs ?? msIn(took ?? spent)), toMs };
    });
}

/** Reads a duration of Go, such as `1m2.5s`; 0 for anything else. */
function msIn(duration: unknown): number {
  const units: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1_000, ms: 1 };
  const parts = [...String(duration).matchAll(/([\d.]+)(ms|h|m|s)/g)];
  return parts.reduce((sum, [, number, unit = '']) => sum + Number(number) * (units[unit] ?? 0), 0);
}
