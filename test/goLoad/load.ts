/** Load from etcd's own Go client, which keeps its connections as applications do. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { clientUrl } from '#model/dns/addresses.ts';
import type { TestCluster } from '../cluster/support/cluster.ts';
import { goProgram } from '../goProgram.ts';

/** The flags of main.go. */
export type LoadOptions = Partial<
  Record<'keys' | 'bytes' | 'rate' | 'count' | 'writers' | 'puts' | 'compact', number>
> & {
  readonly prefix?: string;
  readonly reads?: boolean;
};

export interface TimedRequest {
  /** Epoch milliseconds. */
  readonly atMs: number;
  readonly tookMs: number;
  readonly error: string | null;
}

export interface GoLoad {
  /** Resolves after `count` requests. */
  readonly ended: Promise<readonly TimedRequest[]>;
  stop(): Promise<readonly TimedRequest[]>;
}

/** Starts a client of the current members. */
export async function startGoLoad({ identity, members }: TestCluster, options: LoadOptions): Promise<GoLoad> {
  const program = await goProgram({ 'main.go': readFileSync(join(import.meta.dirname, 'main.go'), 'utf8') });
  const cwd = mkdtempSync(join(tmpdir(), 'go-load-'));
  const files = identity && {
    'ca.crt': identity.authorities,
    'client.crt': identity.certificate,
    'client.key': identity.key,
  };
  for (const [name, content] of Object.entries(files ?? {})) writeFileSync(join(cwd, name), content);
  const endpoints = (await members()).map(({ address }) => clientUrl(address, identity !== null));
  const flags = Object.entries({ endpoints, ...options }).map(([name, value]) => `-${name}=${value}`);
  // Linux shares the CPU among sessions (sched(7): autogroup), and a client does not run in that of the agents.
  const child = spawn(program, flags, { cwd, detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = Promise.all([text(child.stdout), once(child, 'exit')]).then(([output, [code]]) => {
    rmSync(cwd, { recursive: true });
    if (code !== 0) throw new Error(`the Go client ended with ${code}`);
    return output.split('\n').slice(0, -1).map(requestIn);
  });
  return {
    ended,
    stop() {
      child.stdin.destroy();
      return ended;
    },
  };
}

function requestIn(line: string): TimedRequest {
  const [atMs, tookMs, error] = line.split('\t');
  return { atMs: Number(atMs), tookMs: Number(tookMs), error: error || null };
}

export const errorsOf = (requests: readonly TimedRequest[]) => requests.flatMap(({ error }) => error ?? []);
