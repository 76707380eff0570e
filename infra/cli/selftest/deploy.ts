/** Runs `cdk deploy` for the cluster of the selftest. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { refusal } from '../shared/options.ts';
import type { Plan } from './plan.ts';
import type { Progress } from './progress.ts';

/** What app.ts reads. */
export interface AppInput {
  readonly plan: Plan;
  readonly accountId: string;
  /** Null: the cluster begins with the newest image. */
  readonly earlierImage: string | null;
}

/** Returns the program and the versions of the installed CDK. Throws `InvalidInput` without its command. */
export function installedCdk(): { readonly program: string; readonly versions: string } {
  const load = createRequire(import.meta.url);
  try {
    const [command, library] = ['aws-cdk', 'aws-cdk-lib'].map((name) => load(`${name}/package.json`).version);
    return { program: load.resolve('aws-cdk/bin/cdk'), versions: `${command}, library ${library}` };
  } catch {
    throw refusal('the selftest deploys with the CDK, which is not installed: run npm install aws-cdk');
  }
}

/** Uses a folder of its own, so that the CDK neither reads the operator's cdk.json nor replaces cdk.out. */
export async function deploy(input: AppInput, { say, signal }: Progress): Promise<void> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'etcd-selftest-'));
  const app = `"${process.execPath}" "${fileURLToPath(new URL('./app.ts', import.meta.url))}"`;
  writeFileSync(join(folder.path, 'cdk.json'), JSON.stringify({ app, context: input.plan.context }));
  writeFileSync(join(folder.path, 'selftest.json'), JSON.stringify(input));
  const { AWS_PROFILE: profile } = process.env;
  const options = ['--require-approval=never', '--progress=events', '--no-notices', '--no-color'];
  // Without this option, the CDK prefers keys in the environment, and the SDK prefers the profile.
  if (profile) options.push(`--profile=${profile}`);
  const child = spawn(process.execPath, [installedCdk().program, 'deploy', '--all', ...options], {
    cwd: folder.path,
    env: { ...process.env, TMPDIR: folder.path, CDK_DISABLE_CLI_TELEMETRY: 'true' },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  });
  for (const stream of [child.stdout, child.stderr]) createInterface({ input: stream }).on('line', say);
  // The group includes the app. CloudFormation continues without the CDK.
  const stop = () => child.pid !== undefined && child.exitCode === null && process.kill(-child.pid, 'SIGKILL');
  signal.addEventListener('abort', stop);
  const [code, killed] = await once(child, 'close').finally(() => signal.removeEventListener('abort', stop));
  if (code !== 0) throw new Error(`cdk deploy ended with ${killed ?? `exit code ${code}`}: see its last lines`);
}
