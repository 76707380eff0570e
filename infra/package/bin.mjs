#!/usr/bin/env node
// The command `etcd-appliance`: the sources in a checkout, and their bundle in the package. This is plain JavaScript,
// because it runs with the user's Node.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

const project = join(import.meta.dirname, '../..');
const sources = join(project, 'infra/cli/main.ts');

const [command, ...options] = process.argv.slice(2);
const runsLocalCluster =
  ['start', 'rehearse'].includes(command) || (command === 'selftest' && options.includes('--local'));
if (runsLocalCluster && !options.includes('--help') && !options.includes('-h')) await import('./requireLinux.mjs');

if (existsSync(sources)) {
  await import('./install.mjs');
  if (Number.parseInt(process.versions.node, 10) >= 24) await import('../cli/main.ts');
  else {
    const node = join(project, 'node_modules/.bin/node');
    process.exitCode = spawnSync(node, [sources, ...process.argv.slice(2)], { stdio: 'inherit' }).status ?? 1;
  }
} else if (existsSync(join(project, 'dist'))) {
  // The bundled SDK is tested with Node 20, and its notice about later releases would precede every output.
  process.env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED ??= 'true';
  await import('../../dist/main.mjs');
} else {
  console.error(
    "etcd-appliance was packed without its build, because npm's option ignore-scripts is set. Run `npm run package` in a checkout, and install that file.",
  );
  process.exitCode = 1;
}
