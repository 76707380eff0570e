/** Runs `npm start` as a user does. The end of the test stops it and deletes its folder. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from '@jest/globals';
import { resolveEtcdctl } from '../../../infra/local/etcd/resolve.ts';
import type { Endpoints } from '../../../infra/local/start/endpoints.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { within } from './cluster.ts';
import { type Command, startCommand } from './commands.ts';

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'npm-start-'));
  // These hooks run in reverse order, so the commands have ended.
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export function dataFolder(): string {
  return join(temporaryFolder(), 'cluster');
}

/** Returns the path of a new cdk.json with these settings. */
export function cdkJsonWith(settings: object): string {
  const file = join(temporaryFolder(), 'cdk.json');
  writeFileSync(file, JSON.stringify({ context: { 'etcd-appliance': settings } }));
  return file;
}

/** Starts the command in its own process group, as a shell does. It does not read the project's cdk.json. */
export function npmStart(...args: readonly string[]): Command {
  const settings = args.includes('--cdk-json') ? [] : ['--cdk-json', cdkJsonWith({})];
  const started = startCommand('npm', ['start', '--', ...settings, ...args], { detached: true });
  onTestFinished(() => interrupt(started));
  return started;
}

/** Sends SIGINT to the process group, as a terminal does for Ctrl-C. npm ends last. */
export async function interrupt(started: Command): Promise<void> {
  const { pid } = started.child;
  if (pid !== undefined && !hasEnded(started)) process.kill(-pid, 'SIGINT');
  await started.ended;
}

function hasEnded({ child }: Command): boolean {
  return child.exitCode !== null || child.signalCode !== null;
}

export async function ready(started: Command, folder: string): Promise<Endpoints> {
  // Members may join or leave first.
  await within(600_000, 'the start ends', async () => /Ctrl-C stops/.test(started.output()) || hasEnded(started));
  expect(started.output()).toContain('Ctrl-C stops it');
  return JSON.parse(readFileSync(join(folder, 'endpoints.json'), 'utf8')) as Endpoints;
}

/** Returns the start of a shell script: the printed `export` lines, and the command `etcdctl`. */
export async function printedShell(started: Command): Promise<string> {
  const etcdctl = `etcdctl() { '${await resolveEtcdctl()}' "$@"; }`;
  return ['set -e', etcdctl, ...printedLines(started, 'export'), ''].join('\n');
}

/** Returns its stdout. Throws an error with its stderr. */
export async function inShell(script: string): Promise<string> {
  return (await promisify(execFile)('sh', ['-c', script], { env: { PATH: process.env.PATH } })).stdout;
}

/**
 * Pastes the printed lines for etcdctl and curl into a shell.
 * @returns the id of the member behind each endpoint, and the version that curl got
 */
export async function runPrinted(started: Command): Promise<{ memberAt: Record<string, string>; version: string }> {
  const shell = await printedShell(started);
  const run = (program: string) => inShell(shell + (printedLines(started, program)[0] ?? 'false'));
  const statuses = (await run('etcdctl')).trim().split('\n');
  return {
    memberAt: Object.fromEntries(statuses.map((line) => line.split(', ').slice(0, 2))),
    version: (JSON.parse(await run('curl')) as { etcdserver: string }).etcdserver,
  };
}

function printedLines(started: Command, program: string): readonly string[] {
  const lines = started.output().split('\n');
  return lines.filter((line) => line.startsWith(`  ${program} `));
}
