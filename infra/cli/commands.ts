/** The commands of `etcd-appliance`. Each is loaded only when it is used. */
import manifest from '../../package.json' with { type: 'json' };
import { didYouMean, findNearest, formatValue } from '../../tasks/input/readers.ts';
import { findAlternative } from './otherCommands.ts';
import { type Invocation, printing } from './shared/invocation.ts';
import { commandLine, refusal } from './shared/options.ts';
import { respellPeriod } from './shared/period.ts';

interface Command {
  readonly summary: string;
  load(): Promise<{ parse(args: readonly string[], name: string): Invocation }>;
}

const operation = () => import('./operations/command.ts');
const pause = () => import('./pause/command.ts');

type Commands = Readonly<Record<string, Command>>;

/** By the titles and in the order of the help. */
export const commandGroups: Readonly<Record<string, Commands>> = {
  'Every day': {
    status: { summary: 'shows members, lock and problems', load: () => import('./status/command.ts') },
    start: {
      summary: 'runs a cluster on this machine',
      load: program(new URL('../local/start/command.ts', import.meta.url)),
    },
    etcdctl: { summary: 'runs etcdctl with endpoints and certificate', load: () => import('./etcdctl/command.ts') },
    'client-certificate': {
      summary: 'issues or renews the certificate of a client',
      load: () => import('./clientCertificate/command.ts'),
    },
    upgrade: { summary: 'upgrades or downgrades etcd', load: operation },
    history: {
      summary: 'shows who changed or deleted a key',
      load: withPeriod(() => import('./archive/history/command.ts')),
    },
    restore: { summary: 'reads or puts back keys of an earlier time, while the cluster serves', load: operation },
    recover: { summary: 'recovers a lost cluster, or returns it to an earlier state', load: operation },
    runbook: { summary: 'prints what to do for an alarm or a problem', load: () => import('./runbook/command.ts') },
  },
  'Look closer': {
    list: { summary: 'lists all clusters of the account', load: () => import('./list/command.ts') },
    logs: { summary: 'shows the logs of agents, etcd and tasks', load: () => import('./logs/command.ts') },
    top: {
      summary: 'shows which prefixes and clients fill the database',
      load: withPeriod(() => import('./archive/top/command.ts')),
    },
    backups: { summary: 'lists the times that can be restored', load: () => import('./backups/command.ts') },
    users: {
      summary: 'lists and accepts rights that the settings do not give',
      load: () => import('./users/command.ts'),
    },
  },
  'Maintain and repair': {
    maintain: { summary: 'installs pending patches now, or lists them', load: operation },
    rotate: { summary: 'replaces the instances, or the CA', load: operation },
    backup: { summary: 'makes a backup now, and tests it', load: operation },
    'test-restore': { summary: 'tests that the archive can be restored', load: operation },
    pause: { summary: 'pauses automatic repair for a time', load: pause },
    resume: { summary: 'ends such a pause early', load: pause },
    unlock: { summary: 'releases the lock of a halted operation', load: () => import('./unlock/command.ts') },
    bootstrap: { summary: 'continues the creation of the cluster', load: operation },
  },
  'Set up and move': {
    init: { summary: 'writes a CDK app that needs only cdk.json', load: () => import('./init/command.ts') },
    export: { summary: 'writes the stack as a Terraform module', load: () => import('./export/command.ts') },
    policy: { summary: 'prints the IAM policy for these commands', load: () => import('./policy/command.ts') },
    adopt: { summary: 'takes over a running cluster', load: operation },
    migrate: { summary: 'changes to TLS, or moves members between regions', load: operation },
  },
  Practise: {
    drill: { summary: 'makes the leader fail on purpose, and measures the repair', load: operation },
    rehearse: {
      summary: 'tries an upgrade or an adoption on this machine, under load',
      load: program(new URL('../local/rehearse/command.ts', import.meta.url)),
    },
    selftest: {
      summary: 'deploys, operates and deletes a test cluster in your account',
      load: program(new URL('./selftest/command.ts', import.meta.url)),
    },
  },
};

export const commands: Commands = Object.assign({}, ...Object.values(commandGroups));

function withPeriod(load: Command['load']): Command['load'] {
  return async () => {
    const { parse } = await load();
    return { parse: (args, name) => parse(respellPeriod(args, 'from'), name) };
  };
}

function program(file: URL): Command['load'] {
  return async () => (await import('./shared/childProgram.ts')).commandOfProgram(file);
}

function describeGroup([title, group]: readonly [string, Commands]): string {
  const width = Math.max(...Object.keys(commands).map((name) => name.length));
  return [title, ...Object.entries(group).map(([name, { summary }]) => `  ${name.padEnd(width)}  ${summary}`)].join(
    '\n',
  );
}

const usage = `Usage: ${commandLine('COMMAND')} [options]

${Object.entries(commandGroups).map(describeGroup).join('\n\n')}

${commandLine('help')} COMMAND shows the options of a command. --version shows the version.
Choose the cluster with --stack NAME, or once with ETCD_APPLIANCE_STACK. The default is the local cluster.
`;

/**
 * Parses and checks the words after `etcd-appliance`, without reading or changing a cluster.
 * @throws Fault `InvalidInput`, with the option and the allowed values
 */
export async function parseCommandLine([name, ...args]: readonly string[]): Promise<Invocation> {
  if (name === undefined) throw refusal(usage.trimEnd());
  if (['--version', '-v', '-V', 'version'].includes(name)) return printing(`${manifest.version}\n`);
  if (['--help', '-h', 'help'].includes(name))
    return /^\w/.test(args[0] ?? '') ? parseCommandLine([...args, '--help']) : printing(usage);
  const words = [name, ...args.slice(0, 1)].join(' ');
  const alternative = findAlternative(words);
  if (alternative !== undefined) throw refusal(`${formatValue(words)} is not a command. ${alternative}`);
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (command !== undefined) return (await command.load()).parse(args, name);
  const near = findNearest(name, [...Object.keys(commands), 'help', '--help', '--version']);
  const hint = near === null && name.startsWith('-') ? 'Options follow the command.' : didYouMean(near);
  throw refusal(
    [`${formatValue(name)} is not a command.`, hint, `'${commandLine('help')}' lists them`].filter(Boolean).join(' '),
  );
}
