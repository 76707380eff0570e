/** `npm run picture`: makes docs/page.png again. It upgrades a real local cluster, and takes the picture in Chromium. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { latestPatch } from '#model/versions/minors.ts';
import { exitAfter } from '../infra/cli/shared/exit.ts';
import { say } from '../infra/cli/shared/invocation.ts';
import { localPage } from '../infra/cli/shared/outputs.ts';
import { findChromium } from './chromium.ts';

const project = join(import.meta.dirname, '..');
const picture = join(project, 'docs/page.png');
const [from, to] = [latestPatch('3.6'), latestPatch('3.7')];
const timeoutMs = 600_000;

function run(program: string, ...args: readonly string[]): ChildProcess {
  const child = spawn(process.execPath, [program, ...args], { cwd: project, stdio: ['ignore', 'pipe', 'inherit'] });
  child.stdout?.pipe(process.stderr);
  return child;
}

function untilPrinted(child: ChildProcess, text: string): Promise<void> {
  let printed = '';
  return new Promise((resolve, reject) => {
    child.stdout?.on('data', (chunk: Buffer) => {
      printed += chunk;
      if (printed.includes(text)) resolve();
    });
    child.once('exit', () => reject(new Error(`the command has ended without printing "${text}"`)));
  });
}

async function stop(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.kill('SIGINT');
  await once(child, 'exit');
}

async function takePicture(executablePath: string, folder: string): Promise<void> {
  const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] });
  const upgrade = run('infra/cli/main.ts', 'upgrade', '--to', to, '--data', folder);
  try {
    const page = await browser.newPage({ viewport: { width: 1366, height: 657 } });
    page.setDefaultTimeout(timeoutMs);
    await page.goto(localPage(folder).href);
    await page.getByRole('button', { name: 'Upgrade member 2 of 3: running' }).waitFor();
    await page.locator('.member', { hasText: to }).waitFor();
    await page.locator('.changed', { hasText: 'member 2 of 3' }).waitFor();
    await page.screenshot({ path: picture, animations: 'disabled' });
  } finally {
    await stop(upgrade);
    await browser.close();
  }
}

async function main(): Promise<number> {
  const executablePath = findChromium();
  if (executablePath === null) throw new Error('no Chromium was found: install it, or set CHROMIUM to its path');
  const folder = mkdtempSync(join(tmpdir(), 'etcd-picture-'));
  const cluster = run('infra/local/start/command.ts', '--data', folder, '--etcd', from, '--members', '3');
  try {
    await untilPrinted(cluster, 'The cluster is running');
    await takePicture(executablePath, folder);
  } finally {
    await stop(cluster);
    rmSync(folder, { recursive: true, force: true });
  }
  say(`The picture is in ${picture}`);
  return 0;
}

exitAfter(main());
