/** The options of `npm start`, checked before anything starts. */
import { minors } from '#model/versions/versions.ts';
import { leastMemoryMiB } from '../../../agent/host/layout.ts';
import { choice, findNearest, readOption, whole } from '../../../tasks/input/readers.ts';
import { duration } from '../../../tasks/input/timeReaders.ts';
import { release } from '../../../tasks/input/versionReaders.ts';
import { whyLayoutIsRefused } from '../../../tasks/regions/decide/regionLayout.ts';
import { mostRegions } from '../../cdk/settings/regions.ts';
import { size } from '../../cdk/settings/settingFields.ts';
import { settingsFromContext } from '../../cdk/settings/settings.ts';
import { defaultEtcdVersion } from '../../cdk/settings/settingsSchema.ts';
import { defaultDataFolder } from '../../cli/shared/clusterLocation.ts';
import { refusal, valuesOf } from '../../cli/shared/options.ts';
import { localUseOf, type SettingValues, settingsUsed } from './localUse.ts';

/** The options that were given. The data folder, cdk.json or the defaults determine the others. */
export interface StartOptions {
  readonly members?: number;
  /** Members in each far region; `members` then counts those in the home region. */
  readonly farMembers?: readonly number[];
  /** X.Y.Z */
  readonly etcd?: string;
  readonly regions?: number;
  /** Round-trip time between the regions, in milliseconds. */
  readonly roundTripMs?: number;
  /** Absent: the setting's default, or the state of the existing cluster. */
  readonly tls?: boolean;
  /** `certificateAuthorityGeneration`; absent: 1, or the value of the existing cluster. */
  readonly authorityGeneration?: number;
  /** Number of members of an old cluster. */
  readonly legacy?: number;
  /** The values of `--set`; null stands for the default. */
  readonly set?: SettingValues;
  /** Settings whose value the data folder no longer keeps. */
  readonly unset?: readonly string[];
  /** The file with the settings; absent: cdk.json of the project. */
  readonly cdkJson?: string;
  /** The memory by which each agent calculates; absent: that of this machine. */
  readonly memoryMiB?: number;
  /** Port of the page on 127.0.0.1. */
  readonly port?: number;
  /** Data folder as typed. */
  readonly data: string;
  readonly fresh: boolean;
  readonly help: boolean;
}

export const usage = `Usage: npx etcd-appliance start [options]

Runs an etcd cluster on this machine: the synthesized app on a local AWS, with real etcd processes.
It uses the settings in cdk.json that apply locally. Options override them; the values in parentheses apply without either.

  --members 1|3|5|7   number of members                          (3)
            3+2       in two regions: members in the home region, which needs the majority, and in the second region (may be 0)
            1+1+1     in three regions; 1+1+1, 2+2+1 and 3+2+2 survive the loss of any region
  --etcd X.Y[.Z]      etcd version, ${minors[0]} to ${minors.at(-1)}, or latest; see 'npm run etcd -- --list'  (${defaultEtcdVersion})
  --no-tls            uses plain HTTP; by default, every client needs a certificate signed by the cluster's CA
  --authority-generation N
                      generation of the CA's key; increase it by one, then run 'rotate ca'  (1)
  --regions 1|2|3     number of regions; there is a delay between them  (1)
  --rtt-ms MS         round-trip time between the regions, 0 to 1000; 'npm run links' changes it later  (25)
  --legacy 3|5        starts an old cluster of the STUPS appliance (etcd 2.3.8), and a new stack that waits for AdoptCluster
  --set NAME=VALUE    a setting of docs/settings.md, such as loadBalancer=true; null is its default. Repeatable; the folder keeps it
  --unset NAME        uses the value in cdk.json again; repeatable
  --cdk-json FILE     reads the settings from another file       (cdk.json)
  --memory SIZE       memory of each instance, such as 2GiB. The agents calculate by it; nothing enforces it  (that of this machine)
  --port PORT         port of the page on 127.0.0.1              (8080, or a free port)
  --data DIR          data folder, one for each cluster          (${defaultDataFolder})
  --fresh             deletes the cluster in the data folder and creates a new one
  --help              prints this text

Ctrl-C stops all processes and keeps the data. The next start resumes the same cluster.
`;

/**
 * Parses and checks the arguments after `--`.
 * @throws Fault `InvalidInput` with the option and its allowed values
 */
export function parseStartOptions(args: readonly string[]): StartOptions {
  const values = valuesOf('npx etcd-appliance start', args, {
    members: { type: 'string' },
    etcd: { type: 'string' },
    regions: { type: 'string' },
    'rtt-ms': { type: 'string' },
    tls: { type: 'boolean' },
    'no-tls': { type: 'boolean' },
    'authority-generation': { type: 'string' },
    legacy: { type: 'string' },
    set: { type: 'string', multiple: true },
    unset: { type: 'string', multiple: true },
    'cdk-json': { type: 'string' },
    memory: { type: 'string' },
    port: { type: 'string' },
    data: { type: 'string' },
    fresh: { type: 'boolean' },
  });
  const other = (['regions', 'tls', 'authority-generation'] as const).find((name) => values[name] !== undefined);
  const unfit = values.members?.includes('+') ? `members ${values.members}` : other;
  if (values.legacy !== undefined && unfit !== undefined)
    throw refusal(`--legacy and --${unfit} exclude each other: the old cluster has one region and no TLS`);
  const set = parseAssignments(values.set ?? []);
  return {
    ...(values.legacy !== undefined && { legacy: readOption('--legacy', choice([3, 5]), values.legacy) }),
    ...membersAndRegions(values),
    ...(values.etcd !== undefined && { etcd: readOption('--etcd', release, values.etcd) }),
    ...tls(values),
    ...(values['authority-generation'] !== undefined && {
      authorityGeneration: readOption('--authority-generation', whole(1, 1_000), values['authority-generation']),
    }),
    ...(values.set && { set }),
    ...(values.unset && { unset: parseUnset(values.unset, set) }),
    ...(values['cdk-json'] !== undefined && { cdkJson: values['cdk-json'] }),
    ...(values.memory !== undefined && {
      memoryMiB: readOption('--memory', size(leastMemoryMiB, 1_048_576, 'mib'), values.memory),
    }),
    ...(values.port !== undefined && { port: readOption('--port', whole(1, 65_535), values.port) }),
    data: dataFolder(values.data),
    fresh: values.fresh ?? false,
    help: values.help ?? false,
  };
}

type Placed = Pick<StartOptions, 'members' | 'farMembers' | 'regions' | 'roundTripMs'>;

function membersAndRegions(values: {
  readonly members?: string;
  readonly regions?: string;
  readonly 'rtt-ms'?: string;
}): Placed {
  const { members, regions: given, 'rtt-ms': rtt } = values;
  const regions = given === undefined ? undefined : readOption('--regions', choice([1, 2, 3]), given);
  const delay = rtt === undefined ? {} : { roundTripMs: roundTrip(rtt) };
  if (members === undefined || !/^\s*\d( *\+ *\d)+\s*$/.test(members)) {
    const hasSeveral = regions !== undefined && regions > 1;
    if (rtt !== undefined && !hasSeveral) throw refusal('--rtt-ms needs --regions 2 or 3');
    const examples = regions === 2 ? '3+2, 4+1 or 5+0' : '1+1+1, 2+2+1 or 2+1+0';
    if (members !== undefined && hasSeveral)
      throw refusal(`--members is '${members}'; allowed with --regions ${regions}: such as ${examples}`);
    return {
      ...(members !== undefined && { members: readOption('--members', choice([1, 3, 5, 7]), members) }),
      ...(regions !== undefined && { regions }),
      ...delay,
    };
  }
  const layout = members.split('+').map(Number);
  const against = whyMembersAreRefused(layout, regions);
  if (against !== null) throw refusal(`--members is '${members}', which ${against}`);
  const [home = 0, ...farMembers] = layout;
  return { members: home, farMembers, regions: layout.length, ...delay };
}

/** @param regions the value of `--regions` */
function whyMembersAreRefused(layout: readonly number[], regions: number = layout.length): string | null {
  if (layout.length > mostRegions) return `has ${layout.length} regions; allowed: at most ${mostRegions}`;
  if (regions !== layout.length) return `needs --regions ${layout.length}`;
  return layout[0] === 0 ? 'has no member in the home region' : whyLayoutIsRefused(layout);
}

function roundTrip(text: string): number {
  return readOption('--rtt-ms', duration(0, 1_000, 'ms'), text);
}

function tls(values: { readonly tls?: boolean; readonly 'no-tls'?: boolean }): { readonly tls?: boolean } {
  if (values.tls && values['no-tls']) throw refusal('--tls and --no-tls exclude each other; give one of them');
  if (values['no-tls']) return { tls: false };
  return values.tls ? { tls: true } : {};
}

function dataFolder(text: string | undefined): string {
  if (text === '') throw refusal('--data is empty; give the name of a folder');
  return text ?? defaultDataFolder;
}

const prefix = 'etcd-appliance.';

/**
 * Parses `NAME=VALUE` as `cdk -c etcd-appliance.NAME=VALUE` does. The last value of a name applies.
 * @returns the values, unchecked; null stands for the default
 * @throws Fault `InvalidInput`
 */
function parseAssignments(assignments: readonly string[]): SettingValues {
  const context = assignments.map((assignment) => {
    const [, name, value] = /^([^=]+)=(.*)$/s.exec(assignment) ?? [];
    if (name === undefined) throw refusal(`--set is '${assignment}'; allowed: NAME=VALUE, such as quotaMiB=4096`);
    return [prefix + localName('--set', name), value?.trim() === 'null' ? null : value];
  });
  return settingsFromContext(Object.fromEntries(context));
}

/**
 * @param set the result of `parseAssignments`
 * @throws Fault `InvalidInput`
 */
function parseUnset(names: readonly string[], set: SettingValues): readonly string[] {
  return names.map((given) => {
    const name = localName('--unset', given);
    if (name in set) throw refusal(`--set and --unset both name ${name}; give one of them`);
    if (localUseOf(name) !== 'creation') return name;
    throw refusal(`--unset names ${name}, which cdk.json only sets for a new cluster; create one with --fresh`);
  });
}

function localName(option: string, given: string): string {
  const name = given.trim().replace(/^etcd-appliance\./, '');
  const use = localUseOf(name);
  if (use !== undefined && use !== 'never') return name;
  const why = use === undefined ? 'is not a setting' : 'only applies on AWS';
  const allowed = settingsUsed('always', 'creation', 'option').toSorted();
  const near = use === undefined ? findNearest(name, allowed) : null;
  throw refusal(
    `${option} names ${name}, which ${why}; ${near ? `did you mean ${near}?` : `allowed: ${allowed.join(', ')}`}`,
  );
}
