/** `npm run simulate`: simulated clusters in virtual time. Prints each failure with the command that replays it. */
import { hash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { orUsage, wholeNumber } from '../../options.ts';
import { faultsOf } from '../cases/schedules/faults.ts';
import { operationNames, type ScenarioName, scenarios } from '../cases/schedules/scenarios.ts';
import { atEachState, replayOf, scheduleOf, shrunk, stepsIn } from '../cases/schedules/schedule.ts';
import { steadySeed } from './random.ts';
import { createWorker, type Job } from './worker.ts';

const usualSeeds = 26;
const usage = `Usage: npm run simulate -- [OPTIONS]

Runs the synthesized state machines, the functions and the agents in virtual time, with a model of etcd. Faults occur
during an operation, and an operator completes it as the runbook describes. A schedule takes about a minute.

  --seeds N        number of random schedules (${usualSeeds})
  --from N         first seed (1)
  --seed N         only this seed. With 0, every latency and choice is the middle one
  --machine NAME   only this state machine, such as RollingUpgrade, or one scenario, such as RollingUpgrade/replace.
                   \`safety\` runs the sequences that break an obvious way to heal a cluster
  --each-state     in place of random schedules: each fault at each state, in an order that the seed decides
  --minutes N      starts no schedule after this time (no limit)
  --faults LIST    in place of random schedules: these faults, such as instanceIsLost@7,lambdaDiesAfter@each.
                   The number counts the calls of tasks, from 0. The name of a state also works
  --database MIB   etcd reports this size, and takes the time of it to start, to hash and to send a snapshot
  --slow           AWS takes the longest times that are known, and its functions are inactive
  --duties         only the agents' duties, with 200 faults for each seed. A seed takes less than a second
  --trace          prints what happens: the virtual time in seconds, the component, and the event
  --no-shrink      does not search for the smallest schedule that fails
  --workers N      schedules in parallel (${availableParallelism()})
`;

const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
const options = orUsage(
  usage,
  () =>
    parseArgs({
      options: {
        seeds: text,
        from: text,
        seed: text,
        machine: text,
        faults: text,
        workers: text,
        minutes: text,
        database: text,
        'each-state': flag,
        'no-shrink': flag,
        slow: flag,
        duties: flag,
        trace: flag,
        help: { ...flag, short: 'h' },
      },
    }).values,
);
const print = (line: string) => process.stdout.write(`${line}\n`);

if (options.help) print(usage);
else
  await main(
    orUsage(usage, () => chosenJobs().map(withDatabase).map(withSlowAws)),
    orUsage(usage, () => wholeNumber(options, 'workers', availableParallelism())),
    orUsage(usage, () => wholeNumber(options, 'minutes', Number.POSITIVE_INFINITY)),
  );

async function main(jobs: readonly Job[], workers: number, minutes: number): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'simulate-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true })).once('SIGINT', () => process.exit(130));
  const left = jobs.values();
  const counted = new Set<string>();
  let [done, failed, virtualMs] = [0, 0, 0];

  async function work(): Promise<void> {
    const run = createWorker(folder);
    for (const job of left) {
      if (process.uptime() > minutes * 60) return;
      const { violations, trace, counts, ranMs } = await run(job, options.trace);
      for (const line of trace) print(line);
      for (const what of counts.keys()) counted.add(what);
      virtualMs += ranMs;
      if (violations.length > 0) {
        failed++;
        print(`failed at ${violations[0]}\n  ${await smallestReplay(job, run)}`);
      }
      process.stderr.write(`${++done} of ${jobs.length} schedules, ${failed} failed\n`);
    }
  }

  await Promise.all(Array.from({ length: workers }, work));
  for (const { fault, at } of stepsIn(options.faults ?? 'none'))
    if (/^[A-Z]/.test(String(at)) && ![...counted].some((what) => what.endsWith(`: ${at}: ${fault}`))) {
      print(`${fault} has not occurred at "${at}": no scenario enters that state, or the fault is not possible there`);
      process.exitCode = 1;
    }
  if (counted.size > 0 && !options.duties && !options.trace) {
    // It loads the CDK, which takes seconds.
    const { coverageOf } = await import('../cases/schedules/coverage.ts');
    const isExhaustive = options['each-state'] && !options.machine && done === jobs.length;
    for (const line of coverageOf([...counted], isExhaustive)) print(line);
  }
  print(`${Math.round(virtualMs / 60_000)} minutes of virtual time in ${Math.round(process.uptime())} s`);
  print(`${done - failed} passed, ${failed} failed`);
  if (failed > 0) process.exitCode = 1;
}

async function smallestReplay(job: Job, run: ReturnType<typeof createWorker>): Promise<string> {
  if (!('steps' in job)) return `npm run simulate -- --duties --seed ${job.seed} --trace`;
  if (options.trace || options['no-shrink']) return replayOf(job);
  return replayOf(await shrunk(job, async (smaller) => (await run(smaller)).violations.length > 0));
}

function withDatabase(job: Job): Job {
  if (options.database === undefined) return job;
  if (!('steps' in job)) throw new RangeError('--database has no effect with --duties; allowed: one of them');
  return { ...job, databaseMiB: wholeNumber(options, 'database', 0) };
}

function withSlowAws(job: Job): Job {
  if (!options.slow) return job;
  if (!('steps' in job)) throw new RangeError('--slow has no effect with --duties; allowed: one of them');
  return { ...job, isSlow: true };
}

function chosenJobs(): readonly Job[] {
  const { machine, faults } = options;
  const all = Object.keys(scenarios) as readonly ScenarioName[];
  const names = machine === undefined ? operationNames : all.filter((name) => `${name}/`.startsWith(`${machine}/`));
  if (names.length === 0) throw new RangeError(`--machine is '${machine}'; allowed: ${all.join(', ')}`);
  const first = wholeNumber(options, 'seed', wholeNumber(options, 'from', 1), steadySeed);
  const length = options.seed === undefined ? wholeNumber(options, 'seeds', faults === undefined ? usualSeeds : 1) : 1;
  const seeds = Array.from({ length }, (_, index) => first + index);
  if (options.duties) return seeds.map((seed) => ({ seed }));
  if (options['each-state'])
    return shuffle(names.flatMap((name) => faultsOf(name).map((fault) => atEachState(name, fault, first))));
  if (faults === undefined) return seeds.map((seed) => scheduleOf(seed, names));
  return seeds.flatMap((seed) => names.map((scenario) => ({ scenario, seed, steps: stepsIn(faults) })));
}

/** Makes the first jobs a sample of all. Each job contains its seed, so another seed gives another sample. */
function shuffle(jobs: readonly Job[]): readonly Job[] {
  const rank = (job: Job): string => hash('sha256', JSON.stringify(job));
  return jobs.toSorted((a, b) => rank(a).localeCompare(rank(b)));
}
