/** The settings that are flags of etcd: their fields, and the flags that they stand for. */
import * as v from 'valibot';
import { httpPort } from '#model/dns/addresses.ts';
import { describeUnfitFlags, type Flags, largestRequestBytes } from '#model/process/flags.ts';
import { boolean, choice, whole } from '../../../tasks/input/readers.ts';
import { duration } from '../../../tasks/input/timeReaders.ts';
import { findRefusedFlags, parseEtcdFlags } from './etcdFlags.ts';
import { type Knows, names, setting } from './settingFields.ts';

/** Members have ECDSA keys, and HTTP/2 requires this cipher (RFC 7540, 9.2.2). Any two lists then share a suite. */
const neededSuite = 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256';
/** The old members of an adopted cluster may have RSA keys. */
const suiteOfOldMembers = 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256';
/**
 * The names that every release knows (tlsutil/cipher_suites.go), without RC4 and 3DES. Those that HTTP/2 allows are
 * first: older releases reject another order (golang.org/x/net/http2: ConfigureServer).
 */
const suites = [
  ...['AES_128_GCM_SHA256', 'AES_256_GCM_SHA384', 'CHACHA20_POLY1305'].flatMap(withKeyExchange),
  ...['AES_128_CBC_SHA256', 'AES_128_CBC_SHA', 'AES_256_CBC_SHA'].flatMap(withKeyExchange),
  ...['128_GCM_SHA256', '256_GCM_SHA384', '128_CBC_SHA256', '128_CBC_SHA', '256_CBC_SHA'].map(
    (cipher) => `TLS_RSA_WITH_AES_${cipher}`,
  ),
];

function withKeyExchange(cipher: string): string[] {
  return [`TLS_ECDHE_ECDSA_WITH_${cipher}`, `TLS_ECDHE_RSA_WITH_${cipher}`];
}

/** Returns the name in `suites`. ChaCha20 has two names in Go. */
const suiteName = (name: string) =>
  name
    .trim()
    .toUpperCase()
    .replace(/(?<=POLY1305)_SHA256$/, '');
const suiteList = `a list of Go's names for cipher suites of TLS 1.2 with AES or ChaCha20, which includes ${neededSuite}`;
const levels = 'debug, info, warn or error';
const flagForms = 'flags and their values: {"grpc-keepalive-min-time": "2s"} or ["--grpc-keepalive-min-time=2s"]';

export const flagFields = {
  maxRequestBytes: setting(
    whole(65_536, largestRequestBytes),
    'Largest request of a client. From etcd 3.2.10 on; above 4000000, from 3.5.5 on. Default: 1572864',
  ),
  maxTxnOps: setting(whole(16, 1_000_000), 'Most operations in one transaction. From etcd 3.3 on. Default: 128'),
  watchProgressSeconds: setting(
    duration(1, 3_600),
    'Interval of the progress notifications on an idle watch that requests them. From etcd 3.4.11 on. Default: 600',
  ),
  logLevel: setting(
    choice(['debug', 'info', 'warn', 'error'], levels),
    "Level of etcd's log. From etcd 3.4 on. **With `debug`, etcd logs all values and tokens, and shows requests to every client.** Default: `info`",
  ),
  cipherSuites: setting(
    v.pipe(
      names(v.string(suiteList), suiteList),
      v.check((all) => all.map(suiteName).every((name) => suites.includes(name)), suiteList),
      v.check((all) => all.map(suiteName).includes(neededSuite), suiteList),
    ),
    "Cipher suites for clients and peers that use TLS 1.2. Those of TLS 1.3 cannot be set. From etcd 3.2.22 and 3.3.7 on. Default: Go's suites",
  ),
  compactionMinutes: setting(
    duration(1, 525_600, 'm'),
    'Minutes of history that etcd keeps, instead of `compactionHours`. From etcd 3.3.3 on. Default: none',
  ),
  compactionRevisions: setting(
    whole(1, 1_000_000_000),
    'Revisions of history that etcd keeps, instead of `compactionHours`. It compacts every 5 minutes. From etcd 3.3.3 on. Default: none',
  ),
  separateHttpPort: setting(
    boolean,
    `Makes gRPC with TLS faster, and [moves HTTP](#a-separate-port-for-http) to port ${httpPort}. **That breaks clients of the gateway, such as Patroni.** From etcd 3.4.25 and 3.5.8 on. Default: \`false\``,
  ),
  etcdFlags: setting(
    v.union(
      // Not `v.record`, which accepts lists and drops some names.
      [v.array(v.string()), v.custom<Readonly<Record<string, string | number | boolean>>>(isObject)],
      flagForms,
    ),
    '[Other flags](#other-flags) of etcd. Default: none',
  ),
};

function isObject(given: unknown): boolean {
  return typeof given === 'object' && given !== null && !Array.isArray(given);
}

export type FlagSettings = v.InferOutput<v.ObjectSchema<typeof flagFields, undefined>>;

/** Returns the flags for the cluster record. Throws `InvalidInput` if `etcdFlags` has one that is not allowed. */
export function flagsOf(settings: FlagSettings): Flags {
  const { watchProgressSeconds, compactionMinutes, compactionRevisions } = settings;
  const chosen = settings.cipherSuites?.map(suiteName);
  const named = {
    'max-request-bytes': settings.maxRequestBytes,
    'max-txn-ops': settings.maxTxnOps,
    'watch-progress-notify-interval': watchProgressSeconds && `${watchProgressSeconds}s`,
    'listen-client-http-urls': settings.separateHttpPort ? httpPort : undefined,
    'log-level': settings.logLevel,
    'cipher-suites': chosen && suites.filter((name) => chosen.includes(name)).join(),
    'auto-compaction-mode': compactionMinutes ? 'periodic' : compactionRevisions && 'revision',
    'auto-compaction-retention': compactionMinutes ? `${compactionMinutes}m` : compactionRevisions,
  };
  const given = Object.entries(named).flatMap(([name, value]) => (value === undefined ? [] : [`${name}=${value}`]));
  return [...given, ...parseEtcdFlags(settings.etcdFlags ?? [])].sort();
}

/** Returns the property of the custom resource that writes the settings. */
export function flagsProperty(settings: FlagSettings): { readonly Flags?: string } {
  const flags = flagsOf(settings);
  return flags.length === 0 ? {} : { Flags: flags.join(' ') };
}

interface WithFlags extends FlagSettings {
  readonly etcdVersion: string;
  readonly compactionHours?: number | undefined;
  readonly adopt?: unknown;
  readonly regions?: unknown;
}

/** Yields the flags that are refused, contradict other settings or do not fit `etcdVersion`, as contradictions.ts does. */
export function* findFlagProblems(settings: WithFlags, knows: Knows): Generator<string> {
  const { etcdVersion, cipherSuites, adopt } = settings;
  const compactions = (['compactionHours', 'compactionMinutes', 'compactionRevisions'] as const)
    .filter((name) => settings[name] !== undefined)
    .map((name) => `${name} is ${settings[name]}`);
  if (compactions.length > 1) yield `${compactions.join(', and ')}; allowed: one of them`;
  if (adopt !== undefined && cipherSuites?.map(suiteName).includes(suiteOfOldMembers) === false)
    yield `adopt is set, but cipherSuites lacks ${suiteOfOldMembers}: new members could not connect to old ones with RSA keys; allowed: a list with it, until the adoption is finished`;
  // The security groups and the preflights open and check only etcd's usual ports for other networks.
  const across = (['adopt', 'regions'] as const).find((name) => settings[name] !== undefined);
  if (settings.separateHttpPort && across !== undefined)
    yield `separateHttpPort is true, and ${across} is set; allowed: one of them`;
  const refused = findRefusedFlags(settings.etcdFlags ?? []);
  yield* refused;
  const unfit = describeUnfitFlags(etcdVersion, flagsOf({ ...settings, ...(refused.length > 0 && { etcdFlags: [] }) }));
  if (knows('etcdVersion') && unfit.length > 0)
    yield `etcdVersion is ${etcdVersion}, but ${unfit.join(', and ')}; allowed: settings that this release has. After an upgrade, set etcdVersion to the release that runs`;
}
