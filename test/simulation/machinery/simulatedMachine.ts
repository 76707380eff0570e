/** A machine in simulated time that can run the whole product: the local AWS, Lambda functions, agents and etcd. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseLoggedStack } from '#model/reports/logLines.ts';
import { findProgrammingError } from '../../../agent/host/errors.ts';
import type { LocalAws } from '../../../infra/local/aws/localAws.ts';
import { buildableVersions } from '../../../infra/local/etcd/build.ts';
import { cachePath } from '../../../infra/local/etcd/resolve.ts';
import { findMemberName, type TaskEvent } from '../../../tasks/steps/dispatch.ts';
import type { Cluster } from '../etcd/etcdCluster.ts';
import { etcdProgram, simulatedBinary } from '../etcd/etcdServer.ts';
import { fileHashProgram } from '../etcd/largeDatabase.ts';
import { createConditions } from './conditions.ts';
import { chanceOf } from './node/chance.ts';
import type { Machine, Program } from './node/machine.ts';
import { createMachine } from './node/processes.ts';
import { agent, lambda, real, runBundle, script, thawTimer } from './node/programs.ts';
import { seeded, steadySeed } from './random.ts';
import { enforceSecurityGroups } from './securityGroups.ts';
import { createTimeline } from './timeline.ts';
import { createWatch, type Watch } from './watch.ts';
import { collectWays, type GivenWays } from './waysOut.ts';
import { createWeather, type Weather } from './weather.ts';

export interface Simulation {
  readonly machine: Machine;
  readonly watch: Watch;
  readonly weather: Weather;
  /** All clusters of the model of etcd, the newest last. */
  readonly clusters: readonly Cluster[];
  /** Called after each event. */
  readonly checks: Set<() => void>;
  /** For `tryWays`. */
  readonly ways: GivenWays;
  /** Runs a bundle in a new simulated process. Returns what it exports. */
  load(bundle: string, env?: Readonly<Record<string, string>>): Readonly<Record<string, unknown>>;
  /** Lets time pass until the work has ended. Throws after `longestMs`, by default six hours. */
  passTime<T>(work: T | Promise<T>, longestMs?: number): Promise<T>;
}

interface SimulationOptions {
  readonly seed: number;
  readonly keepTrace: boolean;
  /** Packages that programs share with this process. */
  readonly packages?: Machine['packages'];
}

/** Changes of Route 53 take 10 to 30 s, as its users report. */
const realisticDns = { LOCAL_AWS_DNS_DELAY_MS: '20000' };

export function createSimulation({ seed, keepTrace, packages = {} }: SimulationOptions): Simulation {
  const timeline = createTimeline({ threads: true });
  const random = seeded(seed);
  const watch = createWatch(timeline, keepTrace);
  const weather = createWeather();
  const clusters: Cluster[] = [];
  const checks = new Set<() => void>();
  const ways: GivenWays = new Map();
  const tests: Program = ({ args }) => args[0] === 'tests';
  const etcd = etcdProgram({ timeline, random, watch, weather, inGroup: () => false }, clusters);
  const [conditions, proxies] = createConditions(weather, clusters);
  const programs = [
    ...(keepTrace ? [narrated(watch)] : []),
    watchForProgrammingErrors(watch),
    collectWays(ways),
    tests,
    proxies,
    lambda,
    agent,
    fileHashProgram(clusters),
    thawTimer,
    real,
    etcd,
    script,
  ];
  const machine = createMachine(
    { timeline, chance: chanceOf(random, seed === steadySeed), packages, conditions },
    programs,
  );
  return {
    machine,
    watch,
    weather,
    clusters,
    checks,
    ways,
    load(bundle, env) {
      const all = { ...process.env, XDG_CACHE_HOME: simulatedReleases(), ...realisticDns, ...env };
      const owner = machine.start(['tests'], { env: all as Record<string, string>, cwd: process.cwd() });
      owner.stderr.on('data', (chunk) => process.stderr.write(chunk));
      owner.object.on('localAws', (localAws: LocalAws) => enforceSecurityGroups(localAws, weather, clusters));
      return runBundle(owner, bundle);
    },
    async passTime(work, longestMs = 6 * 3_600_000) {
      let done = false;
      const end = () => {
        done = true;
      };
      Promise.resolve(work).then(end, end);
      await timeline.run(timeline.nowMs + longestMs, () => {
        machine.endIdle();
        for (const check of checks) check();
        return done;
      });
      if (!done) throw new Error(`it did not end within ${longestMs / 3_600_000} simulated hours`);
      return work;
    },
  };
}

/** Fails the simulation if a process logs a programming error, or does not catch one. */
function watchForProgrammingErrors(watch: Watch): Program {
  function report(how: 'logged' | 'uncaught', stack: string | null | undefined): void {
    if (stack) watch.violated(`a programming error was ${how}: ${stack}`);
  }
  return ({ stdout, stderr, events }) => {
    for (const stream of [stdout, stderr])
      stream.on('data', (chunk: Buffer) => {
        for (const line of String(chunk).split('\n')) report('logged', parseLoggedStack(line));
      });
    events.on('uncaught', (error) => report('uncaught', findProgrammingError(error)?.stack));
    return false;
  };
}

/** Adds the logs of agents and tasks to the trace. */
function narrated(watch: Watch): Program {
  return ({ args, stdout, object }) => {
    const who = /\/(i-[0-9a-f]+)\//.exec(args.join(' '))?.[1] ?? 'test';
    stdout.on('data', (chunk: Buffer) => {
      for (const line of String(chunk).trim().split('\n')) narrate(watch, who, line);
    });
    // The end of a task can follow later states, since an agent completes its state.
    if (args[0] === 'fork') object.on('message', (message) => narrateCall(watch, message as { event?: TaskEvent }));
    return false;
  };
}

function narrateCall(watch: Watch, { event }: { readonly event?: TaskEvent }): void {
  if (event?.state !== undefined) narrateTask(watch, event, findMemberName(event.input), 'called');
}

function narrateTask(
  watch: Watch,
  { execution, state }: Pick<TaskEvent, 'execution' | 'state'>,
  member: string | undefined,
  what: string,
): void {
  const machine = execution.split(':').at(-2)?.split('-').at(-1) ?? '';
  watch.say(machine, `"${state}"${member ? ` for ${member}` : ''}: ${what}`);
}

function narrate(watch: Watch, who: string, line: string): void {
  if (!line.startsWith('{')) return;
  const { time, level, event, execution, state, member, outcome, ...fields } = JSON.parse(line);
  if (execution) return narrateTask(watch, { execution, state }, member, outcome);
  if (event !== undefined && event !== 'metrics') watch.say(who, event, fields);
}

let releases: string | undefined;

/** Fills a cache with releases of the simulated etcd, from which the local AWS offers them. Returns its folder. */
export function simulatedReleases(): string {
  if (releases !== undefined) return releases;
  releases = mkdtempSync(join(tmpdir(), 'releases-'));
  process.env.XDG_CACHE_HOME = releases;
  mkdirSync(join(releases, 'etcd-appliance', 'binaries'), { recursive: true });
  // The model needs no binary, so it also has the release from which the upgrade to 3.0 starts.
  for (const version of [...buildableVersions(), '2.3.7'])
    for (const program of ['etcd', 'etcdutl'] as const)
      writeFileSync(cachePath(program, version), simulatedBinary(version), { mode: 0o755 });
  return releases;
}
