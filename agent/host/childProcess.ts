/**
 * Runs commands of this program in a child process, whose memory is freed afterwards. The agent itself runs without
 * Node's largest compiler, which saves memory and slows long computations (`nodeOptions` in the user data).
 */
import { spawn } from 'node:child_process';
import { basename } from 'node:path';
import { createInterface } from 'node:readline';
import { parseLoggedStack } from '#model/reports/logLines.ts';
import { createAws } from '../clients/aws/aws.ts';
import { createMetadata } from '../clients/aws/metadata.ts';
import type { Download } from './bucket.ts';
import { logStack } from './errors.ts';
import { type AgentEnvironment, type Layout, layoutBelow } from './layout.ts';

/** The message is what the child has written to its standard error. */
export class ChildFailed extends Error {
  override readonly name = 'ChildFailed';
  /** null: a signal ended it. */
  readonly exitCode: number | null;
  readonly stdout: string;

  constructor(message: string, exitCode: number | null, stdout: string) {
    super(message);
    this.exitCode = exitCode;
    this.stdout = stdout;
  }
}

export interface ChildOptions {
  /** It gets the lowest priority for the CPU. */
  readonly inBackground?: boolean;
  /** It is killed after this time. */
  readonly timeoutMs?: number;
  /** It is killed when this aborts. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * @param input a line for its standard input, which stays open until the child ends
 * @returns its standard output
 * @throws ChildFailed
 */
export async function runChild(args: readonly string[], input = '', options: ChildOptions = {}): Promise<string> {
  const bundle = getBundle();
  try {
    return await runBundle(bundle, args, input, options);
  } catch (error) {
    // The acceptance of a release renames its bundle (takeRelease.ts), possibly before the child has loaded it.
    if (getBundle() === bundle || !isBundleMissing(error, bundle) || options.signal?.aborted) throw error;
    return runBundle(getBundle(), args, input, options);
  }
}

const getBundle = (): string => process.argv[1] ?? '';

/** Node quotes the path, after "Cannot find module" or in an error ENOENT. Such a child has run none of its command. */
function isBundleMissing(error: unknown, bundle: string): boolean {
  return error instanceof ChildFailed && error.message.includes(`/${basename(bundle)}'`);
}

function runBundle(bundle: string, args: readonly string[], input: string, options: ChildOptions): Promise<string> {
  // `os.setPriority` would change only one thread.
  const priority = options.inBackground ? ['nice', '-n', '19'] : [];
  const [command = '', ...words] = [...priority, process.execPath, bundle, ...args];
  return new Promise((resolve, reject) => {
    const child = spawn(command, words, { timeout: options.timeoutMs, killSignal: 'SIGKILL' });
    options.signal?.addEventListener('abort', () => child.kill('SIGKILL'));
    let [stdout, stderr] = ['', ''];
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => (stdout += chunk));
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => (stderr = (stderr + chunk).slice(-4_000)));
    // The child has ended, and says why.
    child.stdin.on('error', () => {});
    child.stdin.write(`${input}\n`);
    child.once('error', reject);
    child.once('close', (code, signal) => {
      const message = forwardStacks(stderr);
      if (code === 0) resolve(stdout);
      else reject(new ChildFailed(message || `${args[0]} failed: ${signal ?? `exit ${code}`}`, code, stdout));
    });
  });
}

/** Logs the programming errors in a child's standard error. Returns its other lines. */
function forwardStacks(stderr: string): string {
  const others: string[] = [];
  for (const line of stderr.split('\n')) {
    const stack = parseLoggedStack(line);
    if (stack === null) others.push(line);
    else logStack(stack);
  }
  return others.join('\n').trim();
}

/** Returns the line that the agent has sent to this child. From then on, the child exits with the agent. */
export async function inputOfChild(): Promise<string> {
  const lines = createInterface({ input: process.stdin });
  const line = await new Promise<string>((resolve, reject) => {
    lines.once('line', resolve);
    lines.once('close', () => reject(new Error('only the agent runs this command')));
  });
  lines.once('close', () => process.exit(1));
  return line;
}

export interface ChildAccess {
  readonly layout: Layout;
  readonly bucket: string;
  readonly download: Download;
}

/** What a child needs to read the cluster's bucket. */
export async function accessOfChild(environment: AgentEnvironment): Promise<ChildAccess> {
  const layout = layoutBelow(environment.root);
  const metadata = createMetadata(environment.metadataEndpoint, layout.cluster);
  const { homeRegion, bucket } = await metadata.identity();
  const aws = createAws(metadata, homeRegion, environment.awsEndpoint);
  return { layout, bucket, download: (key, timeoutMs) => aws.object(bucket, key, timeoutMs) };
}
