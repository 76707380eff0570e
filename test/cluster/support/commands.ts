/** Runs commands of the project in child processes, because the local AWS answers from this process. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { Problem } from '#model/reports/problems.ts';
import { shellWords } from '../../../infra/cli/shared/text.ts';
import type { Warning } from '../../../infra/cli/status/facts.ts';
import { dnsEndpoint, writeEndpoints } from '../../../infra/local/start/endpoints.ts';
import { type TestCluster, within } from './cluster.ts';
import { operatorOf } from './operators.ts';

export interface Finished {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
  /** Both, in the order in which they arrived. */
  readonly text: string;
}

export interface Command {
  readonly child: ChildProcess;
  readonly ended: Promise<Finished>;
  /** Returns the output so far. */
  output(): string;
  /** Waits until the output matches. Throws an error with the output if the command ends first. */
  printed(pattern: RegExp): Promise<RegExpExecArray>;
}

export function startCommand(program: string, args: readonly string[], options: SpawnOptions = {}): Command {
  const cwd = join(import.meta.dirname, '../../..');
  const child = spawn(program, args, { cwd, stdio: ['ignore', 'pipe', 'pipe'], ...options });
  const output = { stdout: '', stderr: '', text: '' };
  for (const stream of ['stdout', 'stderr'] as const)
    child[stream]?.on('data', (chunk: Buffer) => {
      output[stream] += chunk;
      output.text += chunk;
    });
  let hasEnded = false;
  const ended = new Promise<Finished>((resolve) =>
    child.once('close', (code) => {
      hasEnded = true;
      resolve({ code, ...output });
    }),
  );
  return {
    child,
    ended,
    output: () => output.text,
    async printed(pattern) {
      await within(120_000, `${pattern} in the output`, async () => pattern.test(output.text) || hasEnded);
      return pattern.exec(output.text) ?? Promise.reject(new Error(`the command ended: ${output.text}`));
    },
  };
}

/** Starts `etcd-appliance` on a terminal, with `script` of util-linux or BSD. Its `stdin` is the keyboard. */
export function startOnTerminal(words: readonly string[], options: SpawnOptions = {}): Command {
  const line = [process.execPath, 'infra/cli/main.ts', ...words];
  const args = process.platform === 'linux' ? ['-qec', shellWords(line), '/dev/null'] : ['-q', '/dev/null', ...line];
  return startCommand('script', args, { stdio: 'pipe', ...options });
}

/** Starts `etcd-appliance COMMAND` for a cluster with `keepEndpoints`. */
export function startCli({ folder }: TestCluster, command: string, ...args: readonly string[]): Command {
  return startCommand(process.execPath, ['infra/cli/main.ts', ...command.split(' '), '--data', folder, ...args]);
}

export async function problemsNow(cluster: TestCluster): Promise<readonly Problem[]> {
  return (await findingsNow(cluster)).problems;
}

export async function findingsNow(
  cluster: TestCluster,
): Promise<{ readonly problems: readonly Problem[]; readonly warnings: readonly Warning[] }> {
  const { stdout, stderr } = await startCli(cluster, 'status', '--json').ended;
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout);
}

/**
 * Writes the file by which the commands find a local AWS, as `npm start` does. They get only the operating policy,
 * unless the stack is from a release without it.
 */
export function keepEndpoints({ localAws, folder, outputs }: TestCluster): void {
  const credentials =
    outputs.QueryDocumentName === undefined ? localAws.credentials : operatorOf(localAws, outputs.ClusterName ?? '');
  writeEndpoints(folder, {
    page: '',
    awsEndpoint: localAws.endpoint,
    region: localAws.context.region,
    credentials,
    stateMachineArn: outputs.ClusterBootstrapArn ?? '',
    members: [],
    dns: dnsEndpoint(localAws.services.dns, outputs),
    outputs,
  });
}

/** Kills a child process and waits for its end. */
export async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, 'exit');
  child.kill('SIGKILL');
  await ended;
}
