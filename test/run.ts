/**
 * Runs a suite of tests (docs/internals/contributing.md), or the given files. Other options are jest's:
 * `npm run test:all -- --shard=1/4` runs a quarter of the files.
 * Prints its preparations, and always ends with `N passed, N failed`.
 */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { killProcesses, processesOf } from '../infra/local/aws/ec2/processes.ts';
import { releaseArchive } from '../infra/local/etcd/archive.ts';
import { progressPrinter } from '../infra/local/etcd/progress.ts';
import { resolveEtcd, resolveEtcdctl } from '../infra/local/etcd/resolve.ts';
import { chromiumOrInstall } from './chromium.ts';
import { runApart } from './host/namespaces.ts';
import { prepareHosts, whyNoHosts } from './host/prepare.ts';
import { installPackage } from './packages.ts';
import { installPythonTool, pythonToolMissing } from './pythonTools.ts';
import { filesOf, hasCluster, isSimulated, kindOf, type Suite } from './suites.ts';

const project = join(import.meta.dirname, '..');

const etcdctlVersion = '3.5.36';
interface Count {
  passed: number;
  failed: number;
}

async function main(args: readonly string[]): Promise<Count> {
  if (args.includes('--applications')) return applications(args.filter((arg) => arg !== '--applications'));
  if (args.includes('--host')) return hosts(args.filter((arg) => arg !== '--host'));
  if (args.includes('--release')) return release(args.filter((arg) => arg !== '--release'));
  const fast = args.includes('--fast');
  const all = args.includes('--all');
  const given = args.filter((arg) => arg !== '--fast' && arg !== '--all');
  const options = given.filter((arg) => arg.startsWith('--'));
  // Some tests skip single rows themselves.
  if (all) process.env.TESTS = 'all';
  mkdirSync(join(project, 'test-output'), { recursive: true });
  const files = given.filter((arg) => !options.includes(arg));
  if (!fast && (files.length === 0 || !files.every(matchesOnlyFast))) await prepare();
  if (all) await installCheckers();
  if (files.length > 0) return jest(given);
  // Tests mostly wait, and leave time for the checks.
  const [tests, checks] = await Promise.all([
    runSuite(fast ? 'fast' : all ? 'all' : 'usual', options),
    Promise.all([
      check('types', 'typescript/bin/tsc', '--noEmit'),
      check('types of the page', 'typescript/bin/tsc', '--noEmit', '-p', 'infra/local/page/browser'),
      check('lint', '@biomejs/biome/bin/biome', 'check', '--error-on-warnings', '.'),
    ]),
  ]);
  const faults = checks.filter((fault) => fault !== null);
  for (const fault of faults) say(fault);
  return { passed: tests.passed + checks.length - faults.length, failed: tests.failed + faults.length };
}

/**
 * A cluster's heartbeats, polls and clients take CPU for as long as it runs. With three clusters on two slow cores, a
 * rotation took five times as long, and requests timed out. So each cluster has two cores, which it shares with other files.
 */
const clusterWorkers = Math.min(3, Math.max(1, Math.floor(availableParallelism() / 2)));
const otherWorkers = 2;

/** Runs the files with real clusters beside the others, each kind in a jest of its own. */
async function runSuite(suite: Suite, options: readonly string[]): Promise<Count> {
  const files = filesOf(suite);
  if (!files.some(hasCluster)) return jest([...selectFiles(files), ...options]);
  const [ofClusters, ofOthers] = [files.filter(hasCluster), files.filter((file) => !hasCluster(file))];
  return sumOf([
    jest([...selectFiles(ofClusters), ...options], clusterWorkers, runPlainly),
    jest([...selectFiles(ofOthers), ...options], otherWorkers, runPlainly),
  ]);
}

async function sumOf(runs: readonly (Count | Promise<Count>)[]): Promise<Count> {
  const counts = await Promise.all(runs);
  return {
    passed: counts.reduce((sum, { passed }) => sum + passed, 0),
    failed: counts.reduce((sum, { failed }) => sum + failed, 0),
  };
}

/** Returns jest's options for these files. It would print file names that are given as patterns. */
function selectFiles(files: readonly string[]): string[] {
  return files.map((file) => `--testMatch=**/${file}`);
}

function matchesOnlyFast(pattern: string): boolean {
  const found = filesOf('all').filter((file) => file.includes(pattern));
  return found.length > 0 && found.every((file) => kindOf(file) === 'fast');
}

/** What a release needs besides `npm test`. A part that fails does not stop the others. */
async function release(options: readonly string[]): Promise<Count> {
  const refusal = whyNoHosts();
  if (refusal !== null) {
    say(refusal);
    return { passed: 0, failed: 1 };
  }
  process.env.TESTS = 'all';
  await prepare();
  const files = filesOf('release');
  const runFiles = (selected: readonly string[], workers: number, start: Start) =>
    jest([...selectFiles(selected), ...options], workers, start);
  const ofApplications = filesOf('applications').filter((file) => kindOf(file) === 'release');
  const others = files.filter((file) => !hasCluster(file) && !isSimulated(file));
  // Real clusters fail requests on a full CPU. So only simulations run beside them, in the time that they leave.
  const parts = {
    applications: () => runFiles(ofApplications, 1, run),
    'clusters and simulations': () =>
      sumOf([
        runFiles(files.filter(hasCluster), clusterWorkers, runPlainly),
        runFiles(files.filter(isSimulated), clusterWorkers, runAtLowPriority),
      ]),
    'hosts and all other files': () => sumOf([hosts(options), runFiles(others, otherWorkers, runPlainly)]),
  };
  const counts: Count[] = [];
  for (const [name, part] of Object.entries(parts)) {
    say(`Testing ${name}`);
    const startedAtMs = Date.now();
    const count = await part();
    const minutes = Math.round((Date.now() - startedAtMs) / 60_000);
    say(`Tested ${name} in ${minutes} minutes: ${count.passed} passed, ${count.failed} failed`);
    counts.push(count);
  }
  return sumOf(counts);
}

/**
 * Runs one file at a time. They install their programs themselves.
 * @param given parts of file names, and options
 */
function applications(given: readonly string[]): Promise<Count> {
  const files = given.every((arg) => arg.startsWith('--')) ? selectFiles(filesOf('applications')) : [];
  return jest([...files, ...given], 1);
}

/** @param given parts of the names of scenarios, and options. With `--idle`, it only measures idle agents. */
async function hosts(given: readonly string[]): Promise<Count> {
  const refusal = whyNoHosts();
  if (refusal !== null) {
    say(refusal);
    return { passed: 0, failed: 1 };
  }
  await prepareHosts(say);
  if (given.includes('--idle'))
    return { passed: 0, failed: (await inTemporaryFolder(runApart, ['test/host/idle.ts'])) === 0 ? 0 : 1 };
  const options = given.filter((arg) => arg.startsWith('--'));
  const names = given.filter((arg) => !options.includes(arg)).join('|');
  const args = [...selectFiles(filesOf('host')), '--verbose', `--testNamePattern=${names || '.'}`, ...options];
  const count = await jest(args, 1, runApart);
  if (count.passed + count.failed > 0) return count;
  say(`No scenario has "${names}" in its name.`);
  return { passed: 0, failed: 1 };
}

/** @returns what is wrong, if anything is */
async function check(what: string, script: string, ...options: string[]): Promise<string | null> {
  try {
    await promisify(execFile)(process.execPath, [join('node_modules', script), ...options], { cwd: project });
    return null;
  } catch (error) {
    const { stdout, stderr } = error as { stdout: string; stderr: string };
    return `${stdout}${stderr}${what}: failed, see above`;
  }
}

async function prepare(): Promise<void> {
  const progress = progressPrinter(process.stderr);
  const { etcdVersions } = await import('./etcdVersions.ts');
  for (const version of etcdVersions) {
    const path = await resolveEtcd(version, { onProgress: progress.show }).finally(() => progress.end());
    // Builds the tools first, since a test has no time for that.
    await releaseArchive(version, { onProgress: progress.show }).finally(() => progress.end());
    say(`etcd ${version}: ${path}`);
  }
  const etcdctl = await resolveEtcdctl(etcdctlVersion, { onProgress: progress.show }).finally(() => progress.end());
  say(`etcdctl ${etcdctlVersion}: ${etcdctl}`);
  say(`Chromium: ${chromiumOrInstall() ?? 'not here; the tests of the page in a browser say what to do'}`);
}

/** Programs of other projects, which only `npm run test:all` uses. */
async function installCheckers(): Promise<void> {
  for (const tool of ['moto', 'cfn-lint', 'ministack'] as const)
    if (!pythonToolMissing(tool)) say(`${tool}: ${await installPythonTool(tool)}`);
  const strace = spawnSync('strace', ['-V']).error && installPackage('strace', 'the tests of slow disks');
  if (strace) say(strace);
  const prometheus = spawnSync('promtool', ['--version']).error && installPackage('prometheus', 'the tests of metrics');
  if (prometheus) say(prometheus);
}

/** For the fast suite, and files that are named. Tests wait a part of the time, so two cores run three at a time. */
function workersFor(args: readonly string[]): number {
  return args.some((arg) => arg.includes('eachState')) ? 4 : 3;
}

/** @param args patterns of file names, or options of jest. `--update` is short for its `--updateSnapshot` */
async function jest(args: readonly string[], workers = workersFor(args), start = run): Promise<Count> {
  const given = args.map((arg) => (arg === '--update' ? '--updateSnapshot' : arg));
  const report = join(project, 'test-output', `tests-${randomUUID()}.json`);
  const options = ['--json', `--outputFile=${report}`];
  if (!given.some((arg) => arg.startsWith('--maxWorkers'))) options.push(`--maxWorkers=${workers}`);
  const code = await inTemporaryFolder(start, [join('node_modules', 'jest', 'bin', 'jest.js'), ...options, ...given]);
  const result = readReport(report);
  rmSync(report, { force: true });
  if (result === null) return { passed: 0, failed: 1 };
  // A file that failed to load, or in its last hook, has no failed test to count.
  const broken = result.testResults.filter(
    (file) => file.status === 'failed' && file.assertionResults.every(({ status }) => status !== 'failed'),
  ).length;
  const failed = result.numFailedTests + broken;
  return { passed: result.numPassedTests, failed: failed === 0 && code !== 0 ? 1 : failed };
}

interface Report {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly testResults: readonly {
    readonly status: string;
    readonly assertionResults: readonly { readonly status: string }[];
  }[];
}

function readReport(report: string): Report | null {
  try {
    return JSON.parse(readFileSync(report, 'utf8')) as Report;
  } catch {
    return null;
  }
}

/** Runs Node with a folder for temporary files, which is deleted afterwards. Returns its exit code. */
async function inTemporaryFolder(start: Start, args: readonly string[]): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'tests-'));
  // Saves two thirds of the time that each command of the project needs to load its TypeScript.
  const NODE_COMPILE_CACHE = join(project, '.cache', 'compiled');
  return start(args, { ...process.env, TMPDIR: folder, NODE_COMPILE_CACHE }).finally(() => endLeftovers(folder));
}

/** Ends agents and etcd servers that a failed test left running, since they outlive their parent. */
async function endLeftovers(folder: string): Promise<void> {
  const left = processesOf(folder).length;
  if (left > 0) say(`${left} processes were still running after the tests; they are ended now`);
  await killProcesses(folder);
  rmSync(folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
}

/** Runs Node with these arguments, and returns its exit code. */
type Start = (args: readonly string[], env: NodeJS.ProcessEnv) => Promise<number>;

const run: Start = (args, env) => runProgram(process.execPath, args, env);

/** On a terminal, two jests would redraw their progress over each other's lines. */
const plainTerminal = { TERM: 'dumb' };
const runPlainly: Start = (args, env) => run(args, { ...env, ...plainTerminal });

/** `os.setPriority` would change only one thread. */
const runAtLowPriority: Start = (args, env) =>
  runProgram('nice', ['-n', '19', process.execPath, ...args], { ...env, ...plainTerminal });

function runProgram(program: string, args: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  return new Promise((resolve) => {
    const child = spawn(program, args, { cwd: project, env, stdio: ['ignore', 'inherit', 'inherit'] });
    child.once('error', () => resolve(1));
    child.once('close', (code) => resolve(code ?? 1));
  });
}

function say(line: string): void {
  process.stderr.write(`${line}\n`);
}

main(process.argv.slice(2)).then(
  (count) => finish(count),
  (error: Error) => {
    say(error.stack ?? error.message);
    finish({ passed: 0, failed: 1 });
  },
);

function finish({ passed, failed }: Count): void {
  process.exitCode = failed === 0 ? 0 : 1;
  process.stdout.write(`${passed} passed, ${failed} failed\n`);
}
