/**
 * Reads the setting `etcdFlags`. Only the flags of `settableFlags` pass, with values of their type, so that no spelling
 * reaches another flag, and no value has a meaning for systemd. Pure.
 */

import { type Flags, type SettableFlag, settableFlags } from '#model/process/flags.ts';
import { formatProblem, refuseAll } from './settingFields.ts';

type Entry = readonly [name: string, value: string];

/** Why the other flags and feature gates of etcd are refused, by `keyOf` their names. The first match applies. */
const reserved: readonly (readonly [RegExp, string])[] = [
  [/^config(file)?$/, 'it would replace all other flags'],
  [/^all(alpha|beta)$/, "it would also switch etcd's corruption checks"],
  [/corrupt|hashcheck/, "etcd's corruption checks can stop sound members, and the agents compare the data themselves"],
  [/^quotabackendbytes$/, 'the setting quotaMiB sets it'],
  [/distributedtracing/, 'the setting tracing sets it'],
  [/^(debug|logpackagelevels)$/, 'the setting logLevel replaces it'],
  [/^authtoken$/, 'it changes the kind of the tokens of auth'],
  [
    /^(name|initial(?!election)|discovery|force|strictreconfig|maxlearners|peers(file)?$|proxy)/,
    'it changes the membership',
  ],
  [/^(data|wal)dir$/, 'it changes where the data is'],
  [/^(unsafe|maxwals|maxsnapshots)/, 'it changes the durability of the data or of the WAL'],
  [/tls|cert|(key|ca|crl)file$|sanverification/, 'it changes TLS'],
  [/^listenclienthttpurls$/, 'use the setting separateHttpPort'],
  [/listen|advertise|addr$|^socket|^cors$|^hostwhitelist$|grpcgateway/, 'it changes the listeners'],
  [/^(enable)?log/, "the agent reads etcd's log"],
  [/mlock/, "etcd's systemd unit does not allow it"],
  [/^(help|h|version)$/, 'etcd would not start'],
  [
    /heartbeat|election|prevote|leasecheckpoint|v2|v3demo|downgrade|nextclusterversion/,
    'the agents and the operations control it',
  ],
];

const values = {
  number: [/^(0|[1-9]\d*)$/, 'a whole number'],
  duration: [/^(0|(\d+(\.\d+)?(ns|us|ms|s|m|h))+)$/, 'a duration with its unit, such as 500ms or 2s'],
  boolean: [/^(true|false)$/, 'true or false'],
} as const;

type GivenFlags = readonly string[] | Readonly<Record<string, unknown>>;

/** @throws Fault `InvalidInput` with each flag that is refused, and why */
export function parseEtcdFlags(given: GivenFlags): Flags {
  refuseAll(findRefusedFlags(given).map(formatProblem));
  return readEntries(given).map(([name, value]) => `${findSettable(name)?.[0]}=${value}`);
}

/** Returns a sentence for each flag that is refused. */
export function findRefusedFlags(given: GivenFlags): readonly string[] {
  const entries = readEntries(given);
  const names = entries.flatMap(([name]) => findSettable(name)?.[0] ?? []);
  const twice = names.filter((name, index) => names.indexOf(name) !== index);
  const reasons = [
    ...entries.map((entry) => ({ name: entry[0], why: whyRefused(entry) })),
    ...twice.map((name) => ({ name, why: 'it is given twice' })),
  ];
  return reasons.flatMap(({ name, why }) =>
    why === null ? [] : `etcdFlags has ${JSON.stringify(name)}, which is refused: ${why}`,
  );
}

function readEntries(given: GivenFlags): readonly Entry[] {
  const entries = Array.isArray(given)
    ? given.map(entryOf)
    : Object.entries(given).map(([name, value]): Entry => [name, textOf(value)]);
  return entries.flatMap((entry) => (keyOf(entry[0]) === 'featuregates' ? entry[1].split(',').map(entryOf) : [entry]));
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : String(JSON.stringify(value));
}

/** Reads `--name=value`, `--name value`, and `--name` for a flag that is switched on. */
function entryOf(text: string): Entry {
  const [, name = '', value = 'true'] = /^\s*([^=\s]*)(?:[=\s](.*))?$/s.exec(text) ?? [];
  return [name, value];
}

/** Returns the same key for `--experimental-a-b`, `-a-b`, `ETCD_A_B` and the feature gate `AB`. */
function keyOf(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[-_]/g, '')
    .replace(/^(etcd)?(experimental)?/, '');
}

function findSettable(given: string): readonly [name: string, flag: SettableFlag] | undefined {
  return [...settableFlags].find(([name]) => keyOf(name) === keyOf(given));
}

function whyRefused([given, value]: Entry): string | null {
  const found = findSettable(given);
  if (found === undefined) return whyReserved(keyOf(given)) ?? `etcd has no such flag; allowed: ${otherNames()}`;
  const [, { setting, value: kind }] = found;
  if (kind === undefined) return `use the setting ${setting}`;
  const allowed = allowedInstead(kind, value);
  return allowed === null ? null : `its value is ${JSON.stringify(value)}; allowed: ${allowed}`;
}

function whyReserved(key: string): string | undefined {
  return reserved.find(([names]) => names.test(key.split(/[=\s]/)[0] ?? ''))?.[1];
}

/** Returns the allowed values; null if this is one of them. */
function allowedInstead(kind: NonNullable<SettableFlag['value']>, value: string): string | null {
  if (typeof kind !== 'string') return kind.includes(value) ? null : kind.join(' or ');
  const [form, allowed] = values[kind];
  return form.test(value) ? null : allowed;
}

function otherNames(): string {
  return [...settableFlags].flatMap(([name, { value }]) => (value === undefined ? [] : [name])).join(', ');
}
