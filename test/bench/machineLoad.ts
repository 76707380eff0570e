/** Samples what the processes of a cluster and the disk do, from Linux's proc(5). */
import { existsSync, readFileSync } from 'node:fs';
import { childrenOf, cpuSeconds } from './processes.ts';

/** Counters that only grow, by name. */
type Counters = Readonly<Record<string, number>>;

export interface MachineLoad {
  /** Returns how much each counter has grown, from the sample before a time to the one after another. */
  between(fromMs: number, toMs: number): Counters;
  stop(): void;
}

const sampleEveryMs = 100;
/** Absent in a kernel without CONFIG_PSI. */
const diskPressure = '/proc/pressure/io';

/** @param groups pids by name. The children of the agents count for them, except those of another group */
export function sampleMachineLoad(groups: Readonly<Record<'etcd' | 'agents', readonly number[]>>): MachineLoad {
  const samples: { readonly atMs: number; readonly counters: Counters }[] = [];
  const timer = setInterval(() => samples.push({ atMs: Date.now(), counters: read() }), sampleEveryMs);

  function read(): Counters {
    const children = groups.agents.flatMap(childrenOf).filter((pid) => !groups.etcd.includes(pid));
    const etcd = 1_000 * cpuSeconds(groups.etcd);
    const agents = 1_000 * cpuSeconds([...groups.agents, ...children]);
    const localAws = 1_000 * cpuSeconds([process.pid]);
    const [user = 0, nice = 0, system = 0] = numbersIn('/proc/stat', /^cpu +(\d+) (\d+) (\d+)/);
    const [writtenKiB = 0] = numbersIn('/proc/vmstat', /^pgpgout (\d+)/m);
    const [waitedMicroseconds = 0] = existsSync(diskPressure) ? numbersIn(diskPressure, /total=(\d+)/) : [];
    return {
      etcd,
      agents,
      'local AWS': localAws,
      others: 10 * (user + nice + system) - etcd - agents - localAws,
      'waiting for the disk': waitedMicroseconds / 1_000,
      'MiB written': writtenKiB / 1024,
    };
  }

  return {
    between(fromMs, toMs) {
      const before = samples.findLast(({ atMs }) => atMs <= fromMs) ?? samples[0];
      const after = samples.find(({ atMs }) => atMs >= toMs) ?? samples.at(-1);
      if (before === undefined || after === undefined) return {};
      const grown = Object.entries(after.counters).map(([name, value]) => [name, value - (before.counters[name] ?? 0)]);
      return { ms: after.atMs - before.atMs, ...Object.fromEntries(grown) };
    },
    stop: () => clearInterval(timer),
  };
}

function numbersIn(file: string, pattern: RegExp): number[] {
  return (pattern.exec(readFileSync(file, 'utf8')) ?? []).slice(1).map(Number);
}
