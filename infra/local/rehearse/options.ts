/** The options of `etcd-appliance rehearse`, checked before anything starts. */
import { compareVersions, minorRange, minors } from '#model/versions/versions.ts';
import { choice, readOption } from '../../../tasks/input/readers.ts';
import { duration } from '../../../tasks/input/timeReaders.ts';
import { release } from '../../../tasks/input/versionReaders.ts';
import { refusal, valuesOf } from '../../cli/shared/options.ts';
import { oldRelease, refuseWithoutTls, usualOldRelease } from '../start/savedSettings.ts';

export interface RehearseOptions {
  /** Adopts a cluster of the STUPS appliance instead of an upgrade. `to` is then the same as `from`. */
  readonly adopt?: true;
  /** X.Y.Z */
  readonly from: string;
  readonly to: string;
  readonly members: number;
  /** Milliseconds between two writes. */
  readonly everyMs: number;
  readonly strategy: 'inPlace' | 'replace';
  /** Creates the cluster with TLS. */
  readonly tls: boolean;
  /** The clients use a load balancer instead of DNS discovery. */
  readonly loadBalancer?: true;
  /** File as typed; null for a new file in .local/rehearsals. */
  readonly report: string | null;
  /** Keeps the data folder. */
  readonly keep: boolean;
}

export const usage = `Usage: npx etcd-appliance rehearse --from X.Y.Z --to X.Y.Z [options]
       npx etcd-appliance rehearse --adopt [--from X.Y.Z] [options]

Rehearses a whole upgrade on this machine: creates a cluster with real etcd on a local AWS, runs RollingUpgrade under load
and writes an HTML report. With --adopt, it starts a cluster of the STUPS appliance, and AdoptCluster takes it over.
Exit code: 0 if the operation succeeded, writes were acknowledged and none is lost; 1 if not; 2 for an invalid option.

  --adopt                rehearses an adoption, by default of 5 members of etcd 2.3.8. It takes about 5 minutes
  --from X.Y.Z           release of the new cluster, ${minors[0]} to ${minors.at(-1)}
  --to X.Y.Z             release to upgrade or downgrade to. Both options also take X.Y and latest
  --members 1|3|5|7      number of members                               (3)
  --every MS             time between two writes, 1 to 1000              (10)
  --strategy inPlace|replace
                         inPlace replaces the binary on each instance, replace the instances     (inPlace)
  --no-tls               uses plain HTTP, to rehearse for a cluster without TLS
  --load-balancer        the clients use a network load balancer. Each member takes 2 minutes longer, as on AWS
  --report FILE          file for the report                             (a new file in .local/rehearsals)
  --keep                 keeps the cluster; npx etcd-appliance start --data DIR starts it again
  --help                 prints this text

The load writes through the v2 API up to 3.3 and through v3 from 3.4 on. An upgrade to 3.6 or later deletes the keys of the v2 API.
`;

/**
 * Parses and checks the arguments after `--`. Returns null for --help.
 * @throws Fault `InvalidInput` with the option and its allowed values
 */
export function parseRehearseOptions(args: readonly string[]): RehearseOptions | null {
  const values = valuesOf('npx etcd-appliance rehearse', args, {
    adopt: { type: 'boolean' },
    from: { type: 'string' },
    to: { type: 'string' },
    members: { type: 'string' },
    every: { type: 'string' },
    strategy: { type: 'string' },
    'no-tls': { type: 'boolean' },
    'load-balancer': { type: 'boolean' },
    report: { type: 'string' },
    keep: { type: 'boolean' },
  });
  if (values.help) return null;
  const common = {
    everyMs: readOption('--every', duration(1, 1_000, 'ms'), values.every ?? '10'),
    report: file(values.report),
    keep: values.keep ?? false,
  };
  if (values.adopt) {
    const other = (['to', 'strategy', 'no-tls', 'load-balancer'] as const).find((name) => values[name] !== undefined);
    if (other !== undefined) throw refusal(`--${other} is only for an upgrade; omit it with --adopt`);
    const old = oldRelease('--from', version('--from', values.from ?? usualOldRelease));
    const members = readOption('--members', choice([3, 5]), values.members ?? '5');
    return { ...common, adopt: true, from: old, to: old, members, strategy: 'inPlace', tls: false };
  }
  const from = version('--from', values.from);
  const to = version('--to', values.to);
  if (from === to || (compareVersions(from, to) > 0 && compareVersions(to, '3.5.0') < 0))
    throw refusal(`--to is '${to}'; allowed: a later release than --from (${from}), or an earlier one from 3.5 on`);
  const tls = values['no-tls'] !== true;
  if (tls) refuseWithoutTls('--from', from);
  return {
    from,
    to,
    members: readOption('--members', choice([1, 3, 5, 7]), values.members ?? '3'),
    strategy: readOption('--strategy', choice(['inPlace', 'replace']), values.strategy ?? 'inPlace'),
    tls,
    ...(values['load-balancer'] && { loadBalancer: true }),
    ...common,
  };
}

function version(option: string, text: string | undefined): string {
  if (text === undefined) throw refusal(`${option} is missing; allowed: X.Y.Z from ${minorRange}, such as 3.5.36`);
  return readOption(option, release, text);
}

function file(text: string | undefined): string | null {
  if (text === '') throw refusal('--report is empty; give the name of a file');
  return text ?? null;
}
