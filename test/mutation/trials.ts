/** Runs jest in a copy of the project whose code has the faults. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { type Fault, withFaults } from './faults.ts';
import type { Patience, Reached, Trial } from './inWorker.ts';

const project = join(import.meta.dirname, '..', '..');

export interface Planned extends Trial {
  readonly file: string;
}

export interface Limits {
  readonly workers: number;
  /** No trial starts later. Epoch milliseconds. */
  readonly untilMs: number;
}

export const isSimulated = (file: string): boolean => file.startsWith('test/simulation/');
const hasScenarios = (file: string) => file.startsWith('test/simulation/cases/schedules/');

export function copyProject(copy: string, faults: readonly Fault[]): void {
  const listed = execFileSync('git', ['ls-files', '-co', '--exclude-standard'], { cwd: project, encoding: 'utf8' });
  for (const file of listed
    .trim()
    .split('\n')
    .filter((one) => one !== 'node_modules' && existsSync(join(project, one))))
    cpSync(join(project, file), join(copy, file));
  symlinkSync(join(project, 'node_modules'), join(copy, 'node_modules'));
  const switches = join(copy, 'test', 'mutation', 'switches.ts');
  for (const [file, own] of Map.groupBy(faults.entries(), ([, fault]) => fault.file))
    writeFileSync(join(copy, file), withFaults(readFileSync(join(project, file), 'utf8'), own, switches));
}

/** Runs the test files once. Returns by fault, the trials that can notice it, the shortest first. */
export function plannedTrials(
  copy: string,
  faults: readonly Fault[],
  files: readonly string[],
  { workers, untilMs }: Limits,
): Map<number, Planned[]> {
  const reportOf = (index: number) => join(copy, `reached-${index}.json`);
  const calls = files.map((file, index) => ({
    file,
    call: 'noteReached',
    given: { report: reportOf(index), untilMs },
  }));
  const outcomes = runCalls(copy, calls, { isolate: false, workers });
  for (const file of files.filter((_, index) => outcomes[index] !== 'passed'))
    process.stderr.write(`${file} has a test that fails without a fault. It does not count\n`);
  const trials = files.flatMap((file, index) => {
    if (existsSync(reportOf(index))) return trialsOf(copy, file, JSON.parse(readFileSync(reportOf(index), 'utf8')));
    throw new Error(`${file} cannot be loaded: run it with npm test`);
  });
  // Tests of other folders import a constant only through other modules, and hardly notice its value.
  const isNear = ({ file, fault }: Planned) =>
    /^test\/(simulation|workflows|tasks\/handlers|agent\/limits)/.test(file) ||
    dirname(file) === join('test', dirname(faults[fault]?.file ?? ''));
  return Map.groupBy(
    trials.filter((trial) => !trial.atImport || isNear(trial)).sort((a, b) => a.ms - b.ms),
    ({ fault }) => fault,
  );
}

function trialsOf(copy: string, file: string, { '': outside, ...tests }: Reached): Planned[] {
  const names = Object.keys(tests);
  if (names.length === 0) return [];
  // A test of such a file may need the tests before it.
  const sharesState = /beforeAll\(/.test(readFileSync(join(copy, file), 'utf8'));
  const hits = names.flatMap((name) => tests[name]?.faults.map((fault) => ({ fault, name })) ?? []);
  const byFault = Map.groupBy(hits, ({ fault }) => fault);
  return [...new Set([...(outside?.faults ?? []), ...byFault.keys()])].flatMap((fault) => {
    const atImport = outside?.faults.includes(fault) === true;
    const reaching = atImport ? names : (byFault.get(fault) ?? []).map(({ name }) => name);
    const few = isSimulated(file) ? threeOf(reaching) : reaching;
    const chosen = sharesState ? names.slice(0, names.indexOf(reaching.at(-1) ?? '') + 1) : few;
    // With a trial for each scenario, the shortest one of all files runs first.
    return (hasScenarios(file) ? chosen.map((name) => [name]) : [chosen]).map((some) => {
      const ms = some.reduce((sum, name) => sum + (tests[name]?.ms ?? 0), sharesState || atImport ? 200 : 0);
      return { file, fault, tests: some, atImport, ms };
    });
  });
}

/** All scenarios would take minutes for each fault that they do not notice. */
function threeOf(names: readonly string[]): readonly string[] {
  return [...new Set([0.2, 0.5, 0.8].map((share) => names[Math.floor(share * names.length)] ?? ''))];
}

/** Milliseconds that the first scenario of a worker needs to bundle and compile the programs. */
const warmUpMs = 8_000;

/** Returns the faults because of which a test has failed. */
export function failedTrials(copy: string, trials: readonly Planned[], { workers, untilMs }: Limits): number[] {
  function run(
    chosen: readonly Planned[],
    isolate: boolean,
    instead: Partial<Trial & Patience>,
  ): Record<Outcome, Planned[]> {
    const calls = chosen.map(({ file, ms, ...trial }) => {
      const given = { ...trial, ms: ms + (hasScenarios(file) ? warmUpMs : 0), ...instead };
      return { file, call: 'withFault', given };
    });
    const outcomes = calls.length === 0 ? [] : runCalls(copy, calls, { isolate, workers });
    const { passed = [], failed = [], hung = [] } = Object.groupBy(chosen, (_, at) => outcomes[at] ?? 'hung');
    return { passed, failed, hung };
  }
  const shortestFirst = trials.toSorted((a, b) => a.ms - b.ms);
  const first = run(shortestFirst, false, { untilMs });
  const found = first.failed.map(({ fault }) => fault);
  // A busy machine or another trial of the same worker also causes timeouts. So a timeout counts only if it repeats
  // with twice the time in a new worker, and the tests then pass in the usual time without the fault.
  const doubtful = first.hung.filter(({ fault }) => !found.includes(fault));
  const alone = run(doubtful, true, { untilMs, factor: 2 });
  return [...found, ...[...alone.failed, ...run(alone.hung, true, { fault: -1 }).passed].map(({ fault }) => fault)];
}

interface Call {
  readonly file: string;
  /** A function of inWorker.ts, and its first argument. */
  readonly call: string;
  readonly given: unknown;
}

/**
 * Runs each call as a test file.
 * @param options with `isolate`, each call has a new worker
 * @returns their outcomes, in the same order
 */
function runCalls(copy: string, calls: readonly Call[], options: { isolate: boolean; workers: number }): Outcome[] {
  const [folder, report] = [join(copy, 'test', 'trials'), join(copy, 'report.json')];
  for (const path of [folder, report]) rmSync(path, { recursive: true, force: true });
  mkdirSync(folder);
  for (const [index, { file, call, given }] of calls.entries()) {
    // With the query, a worker runs the file again, but not the modules that it imports.
    const load = `() => import(${JSON.stringify(`../../${file}?trial=${index}`)})`;
    const lines = [
      `import { ${call} } from '../mutation/inWorker.ts';`,
      `await ${call}(${JSON.stringify(given)}, ${load});`,
    ];
    writeFileSync(join(folder, `${index}.test.ts`), lines.join('\n'));
  }
  const args = [
    '--config=test/mutation/jest.config.ts',
    `--roots=${folder}`,
    `--maxWorkers=${options.workers}`,
    `--workerIdleMemoryLimit=${options.isolate ? '0' : '1GB'}`,
    '--testSequencer=./test/mutation/sequencer.ts',
    '--testTimeout=300000',
    '--json',
    `--outputFile=${report}`,
  ];
  mkdirSync(join(copy, 'tmp'), { recursive: true });
  spawnSync(process.execPath, [join('node_modules', 'jest', 'bin', 'jest.js'), ...args], {
    cwd: copy,
    stdio: 'ignore',
    env: {
      ...process.env,
      TMPDIR: join(copy, 'tmp'),
      NODE_COMPILE_CACHE: join(copy, 'compiled'),
      STOP_AFTER_TRANSCRIPT: 'yes',
    },
  });
  const results: readonly Result[] = JSON.parse(readFileSync(report, 'utf8')).testResults;
  const byFile = new Map(results.map((result) => [basename(result.name), result]));
  return calls.map((_, index) => outcomeOf(byFile.get(`${index}.test.ts`)));
}

type Outcome = 'passed' | 'failed' | 'hung';

interface Result {
  readonly name: string;
  readonly status: string;
  readonly message: string;
  readonly assertionResults: readonly { readonly status: string; readonly failureMessages: readonly string[] }[];
}

/** `hung`: a test has timed out, or the watchdog has killed its worker. */
function outcomeOf(result: Result | undefined): Outcome {
  if (result === undefined) return 'hung';
  if (result.status !== 'failed') return 'passed';
  const ofTests = result.assertionResults.flatMap(({ failureMessages }) => failureMessages);
  const failures = ofTests.length > 0 ? ofTests : [result.message];
  return failures.every((text) => /timed out|Exceeded timeout|signal=SIGKILL/.test(text)) ? 'hung' : 'failed';
}
