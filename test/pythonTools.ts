/** Python programs that verify the project. Each one is installed once per user, in its own virtual environment. */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { DatabaseSync } from 'node:sqlite';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

/** Requirements for pip by name. The first one names the virtual environment. */
const requirements = {
  awscli: ['awscli==1.46.3'],
  botocore: ['botocore==1.45.15'],
  moto: ['moto[server]==5.2.7'],
  'cfn-lint': ['cfn-lint==1.65.0'],
  // moto's KMS keys need cryptography.
  ministack: ['ministack==1.6.4', 'cryptography==51.0.1'],
  patroni: ['patroni[etcd3,psycopg3]==4.1.6'],
} as const;

export type PythonTool = keyof typeof requirements;

const cache = join(homedir(), '.cache', 'etcd-appliance');
const run = promisify(execFile);

/** How long to wait for an installation by another process. */
const installTimeoutMs = 600_000;

function environmentOf(tool: PythonTool): string {
  return join(cache, requirements[tool][0].replace(/\[.*\]/, '').replace('==', '-'));
}

/**
 * Prints why a test has to be skipped: this machine cannot install the tool. Always false in continuous integration.
 */
export function pythonToolMissing(tool: PythonTool): boolean {
  if (process.env.CI !== undefined || existsSync(environmentOf(tool))) return false;
  const missing = spawnSync('python3', ['-m', 'venv', '--help']).status !== 0;
  if (missing)
    process.stderr.write(
      `Skipped the tests that need ${tool}: python3 with venv is not installed. On Debian, apt-get install python3-venv installs it\n`,
    );
  return missing;
}

/**
 * Installs the tool unless it is installed. The suite does so before its tests start, because it can take minutes.
 * @returns its Python. Run the programs next to it with this Python, since pip writes the path of the unfinished folder
 * into them.
 */
export async function installPythonTool(tool: PythonTool): Promise<string> {
  const environment = environmentOf(tool);
  const python = join(environment, 'bin', 'python');
  if (existsSync(environment)) return python;
  mkdirSync(cache, { recursive: true });
  const unlock = await lock(`${environment}.lock`);
  // It is renamed when it is complete, so that an interrupted installation is never used.
  const unfinished = `${environment}.unfinished`;
  try {
    if (existsSync(environment)) return python;
    rmSync(unfinished, { recursive: true, force: true });
    await run('python3', ['-m', 'venv', unfinished]);
    const pip = ['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', ...requirements[tool]];
    await run(join(unfinished, 'bin', 'python'), pip);
    renameSync(unfinished, environment);
    return python;
  } finally {
    unlock();
  }
}

/** SQLite's lock on a file: the system releases it when its holder exits. */
async function lock(file: string): Promise<() => void> {
  const database = new DatabaseSync(file);
  const deadline = Date.now() + installTimeoutMs;
  for (;;) {
    try {
      database.exec('BEGIN EXCLUSIVE');
      return () => database.close();
    } catch (error) {
      const busy = error instanceof Error && error.message.includes('locked');
      if (busy && Date.now() < deadline) await sleep(250);
      else throw error;
    }
  }
}

export interface PythonServer {
  /** http://127.0.0.1:PORT */
  readonly endpoint: string;
  stop(): Promise<void>;
}

/**
 * Starts an emulator of AWS. It exits with the process that started it, or when `stop` is called.
 * @param program Python code that runs the server
 */
export async function startPythonServer(
  tool: PythonTool,
  program: string,
  env: Readonly<Record<string, string>> = {},
): Promise<PythonServer> {
  const server = spawn(await installPythonTool(tool), ['-c', `${exitWithParent}${program}`], {
    env: { ...process.env, ...env },
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  return {
    endpoint: await endpointIn(server.stderr, tool),
    async stop() {
      if (server.exitCode !== null || server.signalCode !== null) return;
      server.kill('SIGKILL');
      await once(server, 'exit');
    },
  };
}

/** The standard input closes when the parent exits, however it exits. */
const exitWithParent = `
import os, sys, threading
def end():
    sys.stdin.read()
    os._exit(0)
threading.Thread(target=end, daemon=True).start()
`;

/** Reads to the end of the output, since a full pipe would stop the server. */
function endpointIn(stderr: Readable, tool: PythonTool): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  let printed = '';
  let found = false;
  createInterface({ input: stderr })
    .on('line', (line) => {
      if (found) return;
      const endpoint = /Running on (http:\/\/127\.[\d.]+:\d+)/.exec(line)?.[1];
      found = endpoint !== undefined;
      printed += `${line}\n`;
      if (endpoint !== undefined) resolve(endpoint);
    })
    .on('close', () => reject(new Error(`${tool} exited before it listened:\n${printed}`)));
  return promise;
}
