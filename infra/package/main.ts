#!/usr/bin/env node
/** The operator's commands in the npm package: `npx etcd-appliance status` is `npm run status --` of this project. */

const commands: Readonly<Record<string, () => Promise<unknown>>> = {
  status: () => import('../cli/status/command.ts'),
  upgrade: () => import('../cli/upgrade/command.ts'),
  backups: () => import('../cli/backups/command.ts'),
  restore: () => import('../cli/restore/command.ts'),
  'client-certificate': () => import('../cli/clientCertificate/command.ts'),
};

// Each command reads the arguments that remain.
const [name = ''] = process.argv.splice(2, 1);
if (Object.hasOwn(commands, name)) await commands[name]?.();
else {
  const names = Object.keys(commands).join('|');
  process.stderr.write(`Usage: npx etcd-appliance ${names} --stack etcd-NAME [options]\nEach command has --help.\n`);
  process.exitCode = name === '--help' ? 0 : 2;
}

export {};
