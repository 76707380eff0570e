/** The programs that simulated processes run. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import { buildSync } from 'esbuild';
import type { Program, SimulatedProcess } from './machine.ts';
import { surroundingsOf } from './modules.ts';

type Compiled = (...args: readonly unknown[]) => void;
/** By content: instances have copies of the same bundle. */
const compiled = new Map<string, Compiled>();

/** Runs a CommonJS bundle in a process. Returns what it exports. */
export function runBundle(owner: SimulatedProcess, file: string): Readonly<Record<string, unknown>> {
  const { require, globals } = surroundingsOf(owner);
  const module = { exports: {} };
  const given = { module, exports: module.exports, require, ...globals };
  const bundle = readFileSync(file, 'utf8');
  const run = compiled.get(bundle) ?? compile(bundle, Object.keys(given), file);
  compiled.set(bundle, run);
  owner.guard(() => run(...Object.values(given)));
  return module.exports;
}

function compile(bundle: string, names: readonly string[], filename: string): Compiled {
  const source = bundle.replace(/^#!.*/, '').replaceAll('import("node:', '__import("node:');
  return compileFunction(source, names, { filename }) as Compiled;
}

/** Functions of Lambda, as runtime.mjs runs them. */
export const lambda: Program = (owner) => {
  const [name, module = ''] = owner.args;
  if (name !== 'fork' || !module.endsWith('/lambda/runtime.mjs')) return false;
  const { LAMBDA_TASK_ROOT = '', _HANDLER = '' } = owner.env;
  const [file, exported = ''] = _HANDLER.split('.');
  const { object } = owner;
  type Handler = (event: unknown, context: unknown) => Promise<unknown>;
  const handler = runBundle(owner, commonJs(join(LAMBDA_TASK_ROOT, `${file}.mjs`)))[exported] as Handler;
  object.on('message', async (message: unknown) => {
    const { id, event, context, traceId } = message as Readonly<Record<string, string>>;
    owner.env._X_AMZN_TRACE_ID = traceId ?? '';
    try {
      const result = (await handler(event, context)) ?? null;
      owner.events.emit('answered', event, result);
      const payload = JSON.stringify(result);
      object.send?.({ kind: 'result', id, payload });
    } catch (error) {
      owner.events.emit('uncaught', error);
      const { name: errorType, message: errorMessage, stack } = error as Error;
      const payload = JSON.stringify({ errorType, errorMessage, trace: stack?.split('\n') });
      object.send?.({ kind: 'error', id, payload });
    }
  });
  object.send?.({ kind: 'ready' });
  return true;
};

const converted = new Map<string, string>();

/** The bundles of functions are ES modules, which only Node itself can load. */
function commonJs(file: string): string {
  const key = createHash('sha256').update(readFileSync(file)).digest('hex');
  const outfile = converted.get(key) ?? join(mkdtempSync(join(tmpdir(), 'function-')), 'index.cjs');
  if (!converted.has(key))
    buildSync({
      entryPoints: [file],
      outfile,
      bundle: true,
      platform: 'node',
      format: 'cjs',
      target: 'node26',
      define: { 'import.meta.url': '"file:///function"' },
      logLevel: 'error',
    });
  converted.set(key, outfile);
  return outfile;
}

const launcherPath = '/usr/local/bin/etcd-agent';

/** Agents, their children, and the script of Run Command. */
export const agent: Program = (owner) => {
  const [command = '', ...args] = owner.args;
  if (command.endsWith(launcherPath)) return runAgent(owner, command.slice(0, -launcherPath.length), args);
  if (command === process.execPath && args[0]?.endsWith('.cjs')) {
    owner.args = ['node', ...args];
    runBundle(owner, args[0]);
    return true;
  }
  const payload = findPayload(args[1] ?? '', owner);
  return payload !== undefined && runAgent(owner, owner.env.ETCD_AGENT_ROOT ?? '', ['command', payload]);
};

/** The query document has a shell build its payload, with an id that is new each time. */
function findPayload(script: string, { pid }: SimulatedProcess): string | undefined {
  const [, query] = /etcd-agent command "\$\(printf '([^']*)'/.exec(script) ?? [];
  if (query !== undefined) return Buffer.from(query.replace('%s', String(pid))).toString('base64');
  return /etcd-agent command '(.*)'/.exec(script)?.[1];
}

/** Chooses a release as the launcher does. */
function runAgent(owner: SimulatedProcess, root: string, args: readonly string[]): boolean {
  const script = readFileSync(join(root, launcherPath), 'utf8');
  const variable = (name: string) => new RegExp(`^${name}='(.*)'$`, 'm').exec(script)?.[1] ?? '';
  const release = (name: string) => join(variable('RELEASES'), `${name}.cjs`);
  const releases = args[0] === 'run' ? [release('next'), release('current')] : [release('current')];
  const bundle = releases.find((path) => existsSync(path)) ?? variable('BUNDLE');
  owner.args = ['node', bundle, ...args];
  runBundle(owner, bundle);
  return true;
}

/** Shell scripts in place of etcd. They print lines, and then exit or sleep. */
export const script: Program = (owner) => {
  const [command = ''] = owner.args;
  if (!existsSync(command)) return false;
  const [first, ...lines] = readFileSync(command, 'utf8').trim().split('\n');
  const [, word, number] = /^(exit|exec sleep) (\d+)$/.exec(lines.pop() ?? '') ?? [];
  if (first !== '#!/bin/sh' || word === undefined) return false;
  for (const line of lines) owner.stdout.write(`${line.replace(/^echo /, '').replaceAll('"', '')}\n`);
  if (word === 'exit') owner.end(Number(number), null);
  else owner.machine.timeline.after(Number(number) * 1_000, () => owner.end(0, null));
  return true;
};

/** The timer of agent/host/thawTimer.ts: after its time, or the end of its input, it continues the agent and etcd. */
export const thawTimer: Program = (owner) => {
  const [name, seconds, agentPid, , , etcdPid] = owner.args.slice(4);
  if (name !== 'etcd-agent-thaw') return false;
  const { machine } = owner;
  const thaw = () =>
    owner.guard(() => {
      for (const pid of [agentPid, etcdPid]) machine.signal(Number(pid), 'SIGCONT');
      owner.end(0, null);
    });
  machine.timeline.after(Number(seconds) * 1_000, thaw);
  owner.stdin.once('end', thaw).resume();
  return true;
};

/** Programs that run outside of the simulation, in no virtual time. */
export const real: Program = (owner) => {
  const [command = '', ...args] = owner.args;
  if (command !== 'tar' && args[0] !== 'infra/synthesize.ts') return false;
  const { status, stdout, stderr } = spawnSync(command, args, { cwd: owner.cwd, env: owner.env });
  owner.stdout.write(stdout);
  owner.stderr.write(stderr);
  owner.end(status, null);
  return true;
};
