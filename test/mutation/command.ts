/**
 * `npm run mutate`: puts small faults into the code, one at a time, and prints those that no test notices.
 * StrykerJS would not do: it changes no numbers, and many limits of the product are numbers.
 */
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { orUsage, wholeNumber } from '../options.ts';
import { seeded } from '../simulation/machinery/random.ts';
import { filesOf, runsForEachChange } from '../suites.ts';
import { type Fault, faultsIn } from './faults.ts';
import { copyProject, failedTrials, isSimulated, type Limits, type Planned, plannedTrials } from './trials.ts';

const usage = `Usage: npm run mutate -- [FILE ...] [OPTIONS]

Puts small faults into the code, one at a time: a condition that is always true or false, a boundary, a number, an
omitted statement. Prints those that the tests of .ci/run do not notice. It runs no
clusters of real etcd, and for each fault at most three simulated scenarios of a file, so the tests can notice more.
Without a FILE, it uses the folders in which a fault can cost data. A FILE can be a pattern.

  --faults N       number of faults, chosen at random (100; with a FILE, all)
  --seed N         chooses other faults (1)
  --tests PATTERN  only the test files whose path matches this regular expression, also long ones
  --reach          only prints the faults that no test reaches, which takes one run of the tests
  --minutes N      starts no trial after this time, and counts the faults that are left as not noticed (no limit)
  --workers N      tests in parallel (${availableParallelism()})
`;
const risky = ['agent/{clients,commands,duties,host,model,restore}/**/*.ts', 'tasks/**/*.ts', 'workflows/**/*.ts'];
/** They run the code in other processes, read it as text, or do not use it. */
const unsuitable = /^test\/(cluster|infra|applications|bench|mutation|linearizability)\/|^test\/architecture/;

const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
const { values, positionals } = orUsage(usage, () =>
  parseArgs({
    allowPositionals: true,
    options: {
      faults: text,
      seed: text,
      tests: text,
      workers: text,
      minutes: text,
      reach: flag,
      help: { ...flag, short: 'h' },
    },
  }),
);
const print = (line: string) => process.stdout.write(`${line}\n`);
const progress = (line: string) => process.stderr.write(`${line}\n`);

if (values.help) print(usage);
else main(...orUsage(usage, () => [chosenFaults(), chosenTests(), chosenLimits()] as const));

function main(faults: readonly Fault[], tests: readonly string[], limits: Limits): void {
  const copy = mkdtempSync(join(tmpdir(), 'mutate-'));
  process.once('exit', () => rmSync(copy, { recursive: true, force: true })).once('SIGINT', () => process.exit(130));
  copyProject(copy, faults);
  const reached = new Set<number>();
  const found = values.reach ? reached : new Set<number>();
  // Simulations take seconds each. They get only the time and the faults that the other tests leave.
  for (const simulated of [false, true]) {
    const files = tests.filter((file) => isSimulated(file) === simulated);
    if (files.length === 0 || found.size === faults.length || Date.now() >= limits.untilMs) continue;
    progress(
      `${found.size} of ${faults.length} faults found. Running ${files.length} test files to see what they reach`,
    );
    const untilMs = simulated ? (Date.now() + limits.untilMs) / 2 : limits.untilMs;
    const planned = plannedTrials(copy, faults, files, { ...limits, untilMs });
    for (const fault of planned.keys()) reached.add(fault);
    addFound(found, copy, [...planned.values()], limits);
  }
  if (Date.now() >= limits.untilMs) progress('The time is over. More trials could notice more faults');
  for (const [id, { file, line, what }] of faults.entries())
    if (!found.has(id)) print(`${file}:${line} ${reached.has(id) ? 'not noticed' : 'not reached'}: ${what}`);
  const byFolder = Map.groupBy(faults.keys(), (id) => folderOf(faults[id]?.file ?? ''));
  for (const [folder, ids] of [...byFolder, ['all', [...faults.keys()]] as const]) {
    const count = ids.filter((id) => found.has(id)).length;
    print(
      `${folder.padEnd(16)} ${count} of ${ids.length} ${values.reach ? 'reached' : 'found'} (${Math.round((100 * count) / ids.length)} %)`,
    );
  }
}

/**
 * Most faults fail their shortest trial. Each round runs twice as many trials of the others.
 * @param planned the trials of each fault
 */
function addFound(found: Set<number>, copy: string, planned: readonly (readonly Planned[])[], limits: Limits): void {
  for (let size = 1; Date.now() < limits.untilMs; size *= 2) {
    const trials = planned.flatMap((all) => all.slice(size - 1, 2 * size - 1)).filter(({ fault }) => !found.has(fault));
    if (trials.length === 0) break;
    progress(`${found.size} found after ${Math.round(process.uptime())} s. Running ${trials.length} trials`);
    for (const fault of failedTrials(copy, trials, limits)) found.add(fault);
  }
}

function chosenLimits(): Limits {
  const untilMs = Date.now() + 60_000 * wholeNumber(values, 'minutes', 999_999);
  return { workers: wholeNumber(values, 'workers', availableParallelism()), untilMs };
}

function folderOf(file: string): string {
  if (file.startsWith('tasks/')) return file.includes('/decide/') ? 'tasks, decisions' : 'tasks, handlers';
  return file.split('/').slice(0, -1).slice(0, 2).join('/');
}

function chosenFaults(): readonly Fault[] {
  const files = globSync(positionals.length > 0 ? positionals : risky).sort();
  const all = files.flatMap((file) => faultsIn(file, readFileSync(file, 'utf8')));
  if (all.length === 0) throw new RangeError(`FILE is '${positionals.join(' ')}'; allowed: TypeScript files with code`);
  const random = seeded(wholeNumber(values, 'seed', 1));
  const count = Math.min(all.length, wholeNumber(values, 'faults', positionals.length > 0 ? all.length : 100));
  const chosen = new Set<Fault>();
  while (chosen.size < count) chosen.add(random.pick(all));
  return all.filter((fault) => chosen.has(fault));
}

function chosenTests(): readonly string[] {
  const pattern = new RegExp(values.tests ?? '');
  const tests = filesOf('all')
    .filter((file) => values.tests !== undefined || runsForEachChange(file))
    .filter((file) => !unsuitable.test(file) && pattern.test(file));
  if (tests.length === 0) throw new RangeError(`--tests is '${values.tests}'; allowed: a pattern of test files`);
  return tests;
}
