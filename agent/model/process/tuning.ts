/** The settings of etcd that an operator can change in a running cluster, and their flags. Pure. */

import { mebibyte } from '../data/volumeSpace.ts';
import { withAdvertisedName } from '../dns/advertisedName.ts';
import type { AgentSettings } from '../record/clusterSettings.ts';
import { getMinorFacts } from '../versions/minors.ts';
import { compareVersions } from '../versions/versions.ts';
import { type Flags, flagArguments, hasCheckpoints, isFlagArgument } from './flags.ts';
import { type MemberMonitoring, monitoringArguments, monitoringFlag } from './monitoring.ts';
import { type RaftTiming, timingArguments } from './timing.ts';

/**
 * `quotaMiB`: database size that raises the alarm NOSPACE. `compactionHours`: 0 means no automatic compaction. Both
 * from 3.0 on.
 */
const flagSettings = ['quotaMiB', 'compactionHours'] as const;
type FlagSettings = Pick<AgentSettings, (typeof flagSettings)[number]>;

/** The most that etcd recommends (storage/quota.go: MaxQuotaBytes). */
export const largestQuotaMiB = 8_192;

export interface EtcdTuning extends FlagSettings {
  /** From the item `timing`; absent: etcd's defaults. */
  readonly timing?: RaftTiming;
  readonly monitoring?: MemberMonitoring;
  /** Compaction in them replaces `compactionHours`. */
  readonly flags?: Flags;
  readonly leaseCheckpoints?: boolean;
  /** See memory.ts. */
  readonly tuneMemory?: true;
  /** See logBound.ts. */
  readonly boundLog?: true;
  /** See dns/advertisedName.ts. */
  readonly advertisedName?: string | undefined;
}

/** Returns the settings that are flags of etcd. */
export function pickFlagSettings(settings: FlagSettings): FlagSettings {
  return Object.fromEntries(flagSettings.map((name) => [name, settings[name]])) as FlagSettings;
}

/** Returns whether etcd compacts its history by itself. Only then may the agents compact it early. */
export function compactsHistory({
  compactionHours,
  flags = [],
}: Pick<EtcdTuning, 'compactionHours' | 'flags'>): boolean {
  return compactionHours > 0 || flags.some((flag) => flag.startsWith('auto-compaction-'));
}

/** The flags that these settings control. All others belong to the member. */
const tuned = [
  '--quota-backend-bytes=',
  '--heartbeat-interval=',
  '--election-timeout=',
  '--initial-election-tick-advance=',
  '--pre-vote=',
];

/**
 * `--auto-compaction-retention` takes a number of hours up to 3.2, and a duration with a mode from 3.3 on
 * (CHANGELOG-3.3).
 */
export function tuningArguments(version: string, tuning: EtcdTuning): string[] {
  const { quotaMiB, compactionHours, timing, monitoring, flags = [], leaseCheckpoints } = tuning;
  const given = flagArguments(version, flags, leaseCheckpoints);
  const compacts = given.some((argument) => argument.startsWith('--auto-compaction-'));
  return [
    ...backendArguments(version, { quotaMiB, compactionHours: compacts ? 0 : compactionHours }),
    ...given,
    ...(timing === undefined ? [] : timingArguments(version, timing)),
    ...(monitoring === undefined ? [] : monitoringArguments(version, monitoring)),
  ];
}

function backendArguments(version: string, { quotaMiB, compactionHours }: FlagSettings): string[] {
  if (getMinorFacts(version).dataApi === 'v2') return [];
  const quota = `--quota-backend-bytes=${quotaMiB * mebibyte}`;
  if (compactionHours === 0) return [quota];
  if (compareVersions(version, '3.3.0') < 0) return [quota, `--auto-compaction-retention=${compactionHours}`];
  return [quota, '--auto-compaction-mode=periodic', `--auto-compaction-retention=${compactionHours}h`];
}

/** Returns the command line with these settings. */
export function withTuning(args: readonly string[], version: string, tuning: EtcdTuning): string[] {
  const name = getMinorFacts(version).keepsAdvertisedName ? tuning.advertisedName : undefined;
  const own = withAdvertisedName(args, name).filter((argument) => !isTuned(argument));
  return [...own, ...withHttpUrl(tuningArguments(version, tuning), args)];
}

export const httpFlag = '--listen-client-http-urls=';

/** Turns the port for HTTP into a URL. A member that serves plain HTTP keeps one port: it has no gain from two. */
function withHttpUrl(tuned: readonly string[], args: readonly string[]): string[] {
  const [origin] = args.flatMap((one) => /^--listen-client-urls=(https:\/\/[^:]+)/.exec(one)?.[1] ?? []);
  return tuned.flatMap((one) => {
    if (!one.startsWith(httpFlag)) return one;
    return origin === undefined ? [] : one.replace('=', `=${origin}:`);
  });
}

/**
 * Returns whether a command line has these settings. It may have lease checkpoints beyond them, but must not lack them:
 * such a leader renews a lease only for the time that another leader's checkpoint has noted (etcd: lessor.Renew).
 */
export function isTunedAs(args: readonly string[], version: string, tuning: EtcdTuning): boolean {
  const leaseCheckpoints = tuning.leaseCheckpoints === true || hasCheckpoints(args);
  const wanted = withTuning(args, version, { ...tuning, leaseCheckpoints });
  // An agent before 1.1 can have started a running etcd 3.7 without this gate, which has no effect there.
  const comparable = (line: readonly string[]) => line.toSorted().join(' ').replace(',LeaseCheckpointPersist=true', '');
  return comparable(args) === comparable(wanted);
}

function isTuned(argument: string): boolean {
  return isFlagArgument(argument) || monitoringFlag.test(argument) || tuned.some((name) => argument.startsWith(name));
}
