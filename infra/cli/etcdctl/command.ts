/** `etcd-appliance etcdctl`: runs etcdctl with the endpoints of a cluster and a certificate, or prints them. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { constants } from 'node:os';
import { identityFiles } from '../clientCertificate/issue.ts';
import { type ClusterLocation, clusterOptions, clusterUsage, locationOf } from '../shared/clusterLocation.ts';
import { type Invocation, jsonText, print, printing, say } from '../shared/invocation.ts';
import { commandLine, valuesOf } from '../shared/options.ts';
import { withCluster } from '../shared/outputs.ts';
import { shellWords } from '../shared/text.ts';

const usage = `Usage: ${commandLine('etcdctl')} [options] [--] ARGUMENTS OF ETCDCTL
       eval "$(${commandLine('etcdctl')} [options])"

Runs the etcdctl of your PATH with the endpoints of the cluster and a client certificate, and returns its exit code.
Without arguments, it prints them as variables for a shell. This machine needs a route to the members.
If your PATH has no etcdctl, it downloads or builds one for a local cluster.

  --member ID       addresses only the member on this instance
  --name NAME       name of the certificate, as for client-certificate   (operator)
  --certificates DIR
                    folder with NAME.key, NAME.crt and ca.crt      (.; a local cluster's folder if it has the key)
${clusterUsage}
`;

const options = {
  ...clusterOptions,
  member: { type: 'string' },
  name: { type: 'string' },
  certificates: { type: 'string' },
} as const;

export function parse(args: readonly string[]): Invocation {
  const takesValue = (word = '') =>
    Object.entries(options).some(([name, { type }]) => word === `--${name}` && type === 'string');
  const end = args.findIndex((word, at) => word === '--' || !(word.startsWith('-') || takesValue(args[at - 1])));
  const rest = end < 0 ? [] : args.slice(args[end] === '--' ? end + 1 : end);
  const values = valuesOf(commandLine('etcdctl'), end < 0 ? args : args.slice(0, end), options);
  if (values.help) return printing(usage);
  const { member = null, name = 'operator', json = false } = values;
  const of = locationOf(values);
  const folder = values.certificates ?? chooseFolder(of, name);
  return {
    run: () =>
      withCluster(of, async (outputs) => {
        const { memberAdvice, variablesOf } = await import('./variables.ts');
        const variables = await variablesOf(outputs, { of, member, name, folder });
        if (rest.length > 0) {
          const exitCode = await etcdctl(
            rest,
            { ...variables, ...(json && { ETCDCTL_WRITE_OUT: 'json' }) },
            'data' in of,
          );
          if (exitCode !== 0 && needsMember(rest, variables)) say(await memberAdvice(outputs, args));
          return exitCode;
        }
        if (json) return print(jsonText(variables));
        const lines = Object.entries(variables).map(([variable, value]) =>
          value === null ? `unset ${variable}\n` : `export ${variable}=${shellWords([value])}\n`,
        );
        return print(lines.join(''));
      }),
  };
}

/** `npm start` keeps its certificate in the data folder, and `client-certificate` writes to the current one. */
export function chooseFolder(of: ClusterLocation, name: string): string {
  if (!('data' in of)) return '.';
  const hasKey = (folder: string) => existsSync(identityFiles(folder, name).key);
  return !hasKey(of.data) && hasKey('.') ? '.' : of.data;
}

type Variables = Readonly<Record<string, string | null>>;

/** `etcdctl snapshot save` refuses several endpoints. */
function needsMember(args: readonly string[], { ETCDCTL_ENDPOINTS }: Variables): boolean {
  const line = ` ${args.join(' ')} `;
  return (
    line.includes(' snapshot save ') && !line.includes(' --endpoints') && ETCDCTL_ENDPOINTS?.includes(',') === true
  );
}

async function etcdctl(args: readonly string[], variables: Variables, isLocal: boolean): Promise<number> {
  const env = { ...process.env };
  for (const [variable, value] of Object.entries(variables)) {
    // etcdctl exits if a flag and its variable are both set (etcd: pkg/flags/flag.go, verifyEnv).
    const flag = variable.replace('ETCDCTL_', '--').replace('_', '-').toLowerCase();
    env[variable] = args.some((word) => word.split('=')[0] === flag) ? undefined : (value ?? undefined);
  }
  const run = (program: string) => spawnSync(program, args, { env, stdio: 'inherit' });
  const ofPath = run('etcdctl');
  const isMissing = (ofPath.error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT';
  const { status, signal, error } = isMissing && isLocal ? run(await obtainEtcdctl()) : ofPath;
  if (error)
    throw new Error(
      `etcdctl cannot be run (${error.message}): install it from https://etcd.io, in a folder of your PATH`,
    );
  return signal === null ? (status ?? 1) : 128 + constants.signals[signal];
}

/** Returns the path of an etcdctl in the cache of the local clusters. */
async function obtainEtcdctl(): Promise<string> {
  const { readFromProgram } = await import('../shared/childProgram.ts');
  return readFromProgram(
    new URL('../../local/etcd/etcdctl.ts', import.meta.url),
    'etcdctl cannot be run: install it from https://etcd.io, in a folder of your PATH',
  );
}
