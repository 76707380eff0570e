/**
 * The machine of a team that deploys with Terraform: a folder, and a shell with OpenTofu, the AWS provider and the AWS
 * CLI. Every script runs in a new network namespace, in which only the local AWS answers.
 */
import { once } from 'node:events';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { delimiter, dirname, join } from 'node:path';
import { variablesOf } from '../../../infra/local/account/account.ts';
import type { LocalAws } from '../../../infra/local/aws/localAws.ts';
import { type Command, type Finished, kill, startCommand } from '../../cluster/support/commands.ts';
import { installFromCondaForge } from '../../condaForge.ts';
import { newFolder } from '../../folders.ts';
import { project } from '../../pages.ts';
import { installPythonTool } from '../../pythonTools.ts';
import { joinSockets } from './sockets.ts';

export interface Workstation {
  /** The working directory of all scripts. */
  readonly folder: string;
  /** Runs a script with bash, until its first failure. */
  attempt(script: string): Promise<Finished>;
  /** Returns the standard output. Throws an error with all output if the script fails. */
  run(script: string): Promise<string>;
  close(): Promise<void>;
}

const versions = { openTofu: '1.11', provider: '6.46.0' } as const;
const platform = `linux_${process.arch === 'arm64' ? 'arm64' : 'amd64'}`;
const providerPath = `hashicorp/aws/${versions.provider}/${platform}/terraform-provider-aws_v${versions.provider}`;

/** The namespace of the processes ends them all with the script. */
const namespaces = [
  ...(process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']),
  ...['--net', '--pid', '--fork', '--kill-child', '--mount-proc'],
];

export async function openWorkstation(localAws: LocalAws): Promise<Workstation> {
  const home = newFolder();
  const [folder, socket] = [join(home, 'work'), join(home, 'aws.sock')];
  mkdirSync(folder);
  const env = {
    // `AWS_ENDPOINT_URL` is the endpoint of every service, for the provider too (its guide: Custom service endpoints).
    ...variablesOf(localAws),
    ...(await installPrograms(home)),
    // Version 1 of the AWS CLI reads only this one.
    AWS_DEFAULT_REGION: localAws.context.region,
    HOME: home,
    TMPDIR: home,
    TF_CLI_ARGS: '-no-color',
    // The recipes expect a person who agrees.
    TF_CLI_ARGS_apply: '-auto-approve',
    TF_CLI_ARGS_destroy: '-auto-approve',
    // Each command starts the provider several times, and much of that time is spent on collecting garbage.
    GOGC: '400',
    // It takes most of the time of a synthesis. test/infra/cli/export/files.long.test.ts runs it.
    CDK_VALIDATION: 'false',
    NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE,
  };
  const { hostname, port } = new URL(localAws.endpoint);
  const server = createServer((client) => joinSockets(client, connect(Number(port), hostname)));
  await once(server.listen(socket), 'listening');
  const started: Command[] = [];

  function attempt(script: string): Promise<Finished> {
    const first = [process.execPath, join(import.meta.dirname, 'loopbackOnly.ts'), socket, localAws.endpoint];
    const command = startCommand('unshare', [...namespaces, ...first, 'bash', '-ec', script], { cwd: folder, env });
    started.push(command);
    return command.ended;
  }

  return {
    folder,
    attempt,
    async run(script) {
      const { code, stdout, text } = await attempt(script);
      if (code !== 0) throw new Error(`exit ${code} of\n${script}\n${text}`);
      return stdout;
    },
    async close() {
      for (const { child } of started) await kill(child);
      server.close();
    },
  };
}

/** Returns the variables by which a shell finds the programs. Only `npx etcd-appliance` finds Node. */
async function installPrograms(home: string): Promise<Readonly<Record<string, string>>> {
  const [bin, mirror, configuration] = [join(home, 'bin'), join(home, 'providers'), join(home, 'tofurc')];
  const inPackage = join('plugins/registry.terraform.io', providerPath);
  const provider = join(mirror, 'registry.opentofu.org', providerPath);
  const links = {
    [join(bin, 'terraform')]: await installFromCondaForge('tofu', versions.openTofu, 'opentofu'),
    [provider]: await installFromCondaForge(
      'terraform-provider-aws',
      versions.provider,
      'terraform-provider-aws',
      inPackage,
    ),
  };
  for (const [path, program] of Object.entries(links)) {
    mkdirSync(dirname(path), { recursive: true });
    symlinkSync(program, path);
  }
  const scripts = {
    aws: `exec '${await installPythonTool('awscli')}' -m awscli "$@"`,
    npx: `[ "$1" = etcd-appliance ] && shift && exec '${process.execPath}' '${project}/infra/cli/main.ts' "$@"`,
    node: 'echo "this machine has no Node" >&2; exit 127',
  };
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  // With the override, OpenTofu does not hash the provider at each of its starts, which takes most of a command's time.
  const override = `dev_overrides { "hashicorp/aws" = "${dirname(provider)}" }`;
  writeFileSync(configuration, `provider_installation {\n${override}\nfilesystem_mirror { path = "${mirror}" }\n}\n`);
  return { PATH: [bin, '/usr/sbin', '/usr/bin', '/sbin', '/bin'].join(delimiter), TF_CLI_CONFIG_FILE: configuration };
}
