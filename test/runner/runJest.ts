/** Runs jest once, counts its tests, and ends what they have left running. */
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { findProcessesWith, killAll, killProcesses, processesOf } from '../../infra/local/aws/ec2/processes.ts';
import { type Count, noTests, say } from './count.ts';

export const project = join(import.meta.dirname, '../..');

/** Runs Node with these arguments, and returns its exit code. */
export type Start = (args: readonly string[], env: NodeJS.ProcessEnv) => Promise<number>;

export const runAlone: Start = (args, env) => runProgram(process.execPath, args, env);

/** On a terminal, two jests would redraw their progress over each other's lines. */
const plainTerminal = { TERM: 'dumb' };
export const runBesideOthers: Start = (args, env) => runAlone(args, { ...env, ...plainTerminal });

/** `os.setPriority` would change only one thread. */
export const runAtLowPriority: Start = (args, env) =>
  runProgram('nice', ['-n', '19', process.execPath, ...args], { ...env, ...plainTerminal });

/** @param options jest's own */
export async function runJest(
  files: readonly string[],
  options: readonly string[],
  workers: number,
  start: Start,
): Promise<Count> {
  if (files.length === 0) return noTests;
  if (isInterrupted()) return { ...noTests, failed: 1 };
  return inTemporaryFolder(async (folder, env) => {
    const [list, report] = [join(folder, 'files.txt'), join(folder, 'report.json')];
    writeFileSync(list, files.map((file) => join(project, file)).join('\n'));
    const args = ['--json', `--outputFile=${report}`, '--filter=./test/runner/listedFiles.cjs', ...options];
    if (!options.some((option) => /^--(maxWorkers|runInBand)/.test(option))) args.push(`--maxWorkers=${workers}`);
    // Cached code does not count its branches.
    if (options.includes('--coverage')) delete env.NODE_COMPILE_CACHE;
    const code = await start(['node_modules/jest/bin/jest.js', ...args], { ...env, TEST_LIST: list });
    const hasRun = existsSync(report) && !options.includes('--listTests');
    const count = hasRun ? countTests(JSON.parse(readFileSync(report, 'utf8')), options) : noTests;
    return count.failed === 0 && code !== 0 ? { ...count, failed: 1 } : count;
  });
}

interface Report {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly testResults: readonly {
    readonly name: string;
    readonly status: string;
    readonly assertionResults: readonly { readonly status: string; readonly fullName: string }[];
  }[];
}

function countTests({ numPassedTests, numFailedTests, testResults }: Report, options: readonly string[]): Count {
  // A file that failed to load, or in its last hook, has no failed test to count.
  const broken = testResults.filter(
    (file) => file.status === 'failed' && file.assertionResults.every(({ status }) => status !== 'failed'),
  );
  // jest also calls a test pending if its name was not asked for.
  const namePattern = options.findLast((option) => option.startsWith('--testNamePattern='))?.replace(/.*?=/, '');
  const askedFor = new RegExp(namePattern ?? '', 'i');
  const skipped = testResults.flatMap(({ name, assertionResults }) =>
    assertionResults
      .filter(({ status, fullName }) => status === 'pending' && askedFor.test(fullName))
      .map(({ fullName }) => `${relative(project, name)} > ${fullName}`),
  );
  for (const test of skipped) say(`SKIPPED ${test}`);
  return { passed: numPassedTests, failed: numFailedTests + broken.length, skipped: skipped.length };
}

/** Gives the work a folder for temporary files and an environment that names it, and deletes the folder afterwards. */
export async function inTemporaryFolder<Result>(
  work: (folder: string, env: NodeJS.ProcessEnv) => Promise<Result>,
): Promise<Result> {
  const folder = mkdtempSync(join(tmpdir(), 'tests-'));
  // Saves two thirds of the time that each command of the project needs to load its TypeScript.
  const NODE_COMPILE_CACHE = join(project, '.cache', 'compiled');
  const interrupt = (): void => interruption.abort();
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt);
  try {
    return await work(folder, { ...process.env, TMPDIR: folder, NODE_COMPILE_CACHE });
  } finally {
    await endLeftovers(folder);
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  }
}

/** Ends agents and etcd servers that a failed test left running, since they outlive their parent. */
async function endLeftovers(folder: string): Promise<void> {
  // jest's workers outlive a jest that got a signal, and the local AWS in them would start new agents.
  await killAll(() => findProcessesWith('TMPDIR', folder));
  const left = processesOf(folder).length;
  if (left > 0) say(`${left} processes were still running after the tests; they are ended now`);
  await killProcesses(folder);
  rmSync(folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
}

const interruption = new AbortController();

/** After Ctrl-C or a SIGTERM, no jest starts. The run still ends the clusters, and prints its closing line. */
export const isInterrupted = (): boolean => interruption.signal.aborted;

function runProgram(program: string, args: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  return new Promise((resolve) => {
    const child = spawn(program, args, { cwd: project, env, stdio: 'inherit', signal: interruption.signal });
    child.once('error', (error) => say(error.message));
    child.once('close', (code) => resolve(code ?? 1));
  });
}
