/** Makes a simulated member sick, and checks that the remedies come to an end. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { readPidFile } from '../../../../agent/host/processes.ts';
import { signalProcesses } from '../../../../infra/local/aws/ec2/processes.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import type { Sickness, Weather } from '../../machinery/weather.ts';

/** The process does nothing for its clients and peers. */
const standstills: readonly Sickness[] = ['stalledDisk', 'stopped', 'deadlock', 'hashing'];
const curedByRestart: readonly Sickness[] = ['stopped', 'deadlock', 'hashing', 'noDescriptors'];

/** Resolves when the time has passed, or a restart has cured it. */
export async function makeSick(
  weather: Weather,
  { address, root }: { readonly address: string; readonly root: string },
  sickness: Sickness,
  forMs: number,
): Promise<void> {
  const findEtcd = () => [readPidFile(join(layoutBelow(root).run, 'etcd.pid')) ?? []].flat();
  const [first] = findEtcd();
  const isCured = () => curedByRestart.includes(sickness) && findEtcd()[0]?.pid !== first?.pid;
  if (weather.sickMembers.has(address)) return;
  weather.sickMembers.set(address, sickness);
  for (const untilMs = Date.now() + forMs; Date.now() < untilMs && !isCured(); await sleep(1_000))
    if (standstills.includes(sickness)) signalProcesses(findEtcd(), 'SIGSTOP');
  weather.sickMembers.delete(address);
  if (standstills.includes(sickness)) signalProcesses(findEtcd(), 'SIGCONT');
}

/** Until the back-off has reached an hour, and for an operation that runs meanwhile. */
const firstRemedies = 8;

/** Under a lasting fault, restarts and moves of the leadership come to an end, or back off to one an hour. */
export function remediesEnd({ weather, clusters, watch }: Simulation): () => void {
  let begun: { readonly atMs: number; readonly counts: Map<object, number> } | null = null;
  return () => {
    begun = weather.sickMembers.size === 0 ? null : (begun ?? { atMs: Date.now(), counts: new Map() });
    const etcd = clusters.at(-1)?.world.etcd;
    if (begun === null || etcd === undefined) return;
    const { atMs, counts } = begun;
    function check(subject: object, count: number, what: string): void {
      if (!counts.has(subject)) counts.set(subject, count);
      const times = count - (counts.get(subject) ?? count);
      if (times <= firstRemedies + (Date.now() - atMs) / 3_600_000) return;
      counts.delete(subject);
      watch.violated(`under one lasting fault, ${what} ${times} times`);
    }
    check(etcd, etcd.moves, 'the leadership was moved');
    for (const node of etcd.nodes) check(node, node.stops, `etcd on ${node.instanceId} was stopped`);
  };
}
