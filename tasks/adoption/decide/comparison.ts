/** Compares what the old members reveal with the settings of this stack, which the new members use. Pure. */

import { mebibyte } from '#model/data/volumeSpace.ts';
import { areSecure } from '#model/dns/addresses.ts';
import { describeUnfitFlags, type Flags, largestRequestBytes, splitFlag } from '#model/process/flags.ts';
import { compactsHistory, largestQuotaMiB } from '#model/process/tuning.ts';
import type { Wording } from '#model/reports/findings.ts';
import { quoteText } from '#model/reports/usersText.ts';
import { toAmend } from '#model/reports/wayOut.ts';
import { judgeLayout, spreadEvenly } from '#model/rules/layout.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import type { SurveyedMember } from '../../../agent/protocol.ts';
import type { AdoptionFacts } from './adoptionPreflight.ts';
import { listVersions } from './oldMembers.ts';

/** Sentences for the plan. */
export interface Comparison {
  /** The values of both sides. */
  readonly comparison: readonly string[];
  /** What clients would lose. */
  readonly warnings: readonly string[];
  /** What the plan cannot see. */
  readonly toCheck: readonly string[];
}

type Finding = { readonly [List in keyof Comparison]?: string };

/** Both sides, as the comparisons need them. */
interface Sides {
  readonly facts: AdoptionFacts;
  /** X.Y.Z that the new members will run. */
  readonly version: string;
  readonly states: readonly NonNullable<SurveyedMember['state']>[];
  /** The flags of all old members, as far as their command lines have them. */
  readonly oldFlags: Flags;
  /** The flags of this stack that the release has. */
  readonly newFlags: Flags;
}

interface Limit {
  readonly setting: string;
  readonly flag: string;
  /** etcd's default, in the unit of the setting (embed/config.go). */
  readonly usual: number;
  /** The most that the setting allows. */
  readonly largest?: number;
  /** Returns the flag's value in that unit. */
  readonly parse: (value: string) => number;
  /** Returns the value that serves the clients of all given ones. */
  readonly best: (...values: number[]) => number;
  readonly loss: string;
}

const requestLimit: Limit = {
  setting: 'maxRequestBytes',
  flag: 'max-request-bytes',
  usual: 1_572_864,
  largest: largestRequestBytes,
  parse: Number,
  best: Math.max,
  loss: 'The new members reject larger writes',
};

const limits: readonly Limit[] = [
  requestLimit,
  {
    setting: 'maxTxnOps',
    flag: 'max-txn-ops',
    usual: 128,
    parse: Number,
    best: Math.max,
    loss: 'The new members reject longer transactions',
  },
  {
    setting: 'watchProgressSeconds',
    flag: 'watch-progress-notify-interval',
    usual: 600,
    parse: parseSeconds,
    best: Math.min,
    loss: 'An idle watch falls further behind, so it more often has to read all its keys again after a reconnect',
  },
];

export function compareWithOldCluster(facts: AdoptionFacts, members: readonly SurveyedMember[]): Comparison {
  const sides = describeSides(facts, members);
  const ofV3 = () => [
    compareQuota(sides),
    ...limits.map((limit) => compareLimit(limit, sides)),
    describeLargestValue(sides),
    compareCompaction(sides),
  ];
  const findings = [
    compareSize(facts.members, members.length),
    ...(getMinorFacts(sides.version).dataApi === 'v3' ? ofV3() : []),
    ...compareOtherFlags(sides),
    ...listUnseen(facts),
  ];
  const collect = (list: keyof Comparison) => findings.flatMap((finding) => finding[list] ?? []);
  return { comparison: collect('comparison'), warnings: collect('warnings'), toCheck: collect('toCheck') };
}

/** Returns why clients could not write one of their values again; null if they can, or if that is unknown. */
export function whyValueDoesNotFit(facts: AdoptionFacts, members: readonly SurveyedMember[]): Wording | null {
  const { key = '', bytes = 0 } = facts.values?.largest ?? {};
  const limit = findNewLimit(requestLimit, describeSides(facts, members));
  if (bytes <= limit || facts.ignore.includes('limits')) return null;
  const text = `the key ${quoteText(key)} has ${bytes} bytes with its value, and maxRequestBytes is ${limit}, so clients could no longer update it: raise that and deploy`;
  return { text, ways: [toAmend('adopt the cluster anyway', { ignore: [...facts.ignore, 'limits'] })] };
}

function describeSides(facts: AdoptionFacts, members: readonly SurveyedMember[]): Sides {
  const [version = ''] = listVersions(members);
  const states = members.flatMap(({ state }) => state ?? []);
  const oldFlags = [...new Set(states.flatMap(({ flags = [] }) => flags))].sort();
  return { facts, version, states, oldFlags, newFlags: facts.flags.filter((flag) => fits(version, flag)) };
}

function fits(version: string, flag: string): boolean {
  return describeUnfitFlags(version, [flag]).length === 0;
}

function listValues(flags: Flags, name: string): string[] {
  return flags.map(splitFlag).flatMap(([one, value]) => (one === name ? value : []));
}

function formatBoth(name: string, old: number | string, own: number | string): string {
  return `${name}: ${old} in the old cluster, ${own} in this stack`;
}

function compareSize(own: number, old: number): Finding {
  const survives = (members: number) => judgeLayout(spreadEvenly(members)).spareVoters;
  const warnings = `members is ${own}, and the old cluster has ${old}. The cluster will survive the loss of fewer members.`;
  return { comparison: formatBoth('members', old, own), ...(survives(own) < survives(old) && { warnings }) };
}

function compareQuota({ facts: { quotaMiB }, states, oldFlags }: Sides): Finding {
  const reported = states.map(({ quotaBytes = 0 }) => quotaBytes);
  const bytes = Math.max(...reported, ...listValues(oldFlags, 'quota-backend-bytes').map(Number));
  if (!(bytes > 0)) return { toCheck: describeUnseenFlag('quotaMiB', quotaMiB, 'quota-backend-bytes') };
  const oldMiB = Math.ceil(bytes / mebibyte);
  const warnings = `quotaMiB is ${quotaMiB}, and the old members have ${oldMiB}. Writes stop when the database reaches the smaller quota. ${advise('quotaMiB', oldMiB, largestQuotaMiB)}`;
  return { comparison: formatBoth('quotaMiB', oldMiB, quotaMiB), ...(quotaMiB < oldMiB && { warnings }) };
}

function findNewLimit({ flag, parse, usual }: Limit, { newFlags }: Sides): number {
  return listValues(newFlags, flag).map(parse)[0] ?? usual;
}

function compareLimit(limit: Limit, sides: Sides): Finding {
  const { setting, flag, usual, largest, parse, best, loss } = limit;
  if (!fits(sides.version, `${flag}=${usual}`)) return {};
  const own = findNewLimit(limit, sides);
  const seen = listValues(sides.oldFlags, flag)
    .map(parse)
    .filter((value) => value > 0);
  if (seen.length === 0) return { toCheck: describeUnseenFlag(setting, own, flag) };
  const old = best(...seen);
  const warnings = `${setting} is ${own}, and the old members have ${old}. ${loss}. ${advise(setting, old, largest)}`;
  return { comparison: formatBoth(setting, old, own), ...(best(old, own) !== own && { warnings }) };
}

function advise(setting: string, old: number, largest = old): string {
  if (old > largest) return `The largest value of this setting is ${largest}.`;
  return `Set "${setting}": ${old}, and deploy.`;
}

function describeUnseenFlag(setting: string, own: number, flag: string): string {
  return `${setting} is ${own}. The old members do not show --${flag}: look for it in their environment and configuration file.`;
}

const secondsOfUnit: Readonly<Record<string, number>> = { h: 3_600, m: 60, s: 1, ms: 0.001 };

/** Returns one of Go's durations, such as `1m30s`, in whole seconds as the setting takes them. */
function parseSeconds(duration: string): number {
  const parts = [...duration.matchAll(/([\d.]+)([a-zµ]+)/g)];
  return Math.ceil(parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (secondsOfUnit[unit] ?? 0), 0));
}

function describeLargestValue(sides: Sides): Finding {
  const { keys, largest, problem } = sides.facts.values ?? { keys: 0, problem: 'they were not requested' };
  const limit = findNewLimit(requestLimit, sides);
  const comparison = `largest of ${keys} values: ${largest?.bytes} bytes with its key ${quoteText(largest?.key ?? '')}`;
  const warnings = `The key ${quoteText(largest?.key ?? '')} is larger than maxRequestBytes (${limit}). Clients can read and delete it, but not update it.`;
  const toCheck = `No value may be larger than maxRequestBytes (${limit}). The plan has only read ${keys} keys: ${problem}.`;
  return {
    ...(keys > 0 && { comparison }),
    ...((largest?.bytes ?? 0) > limit && { warnings }),
    ...(problem !== '' && { toCheck }),
  };
}

function compareCompaction({ facts: { compactionHours }, states, oldFlags, newFlags }: Sides): Finding {
  const [retention] = listValues(oldFlags, 'auto-compaction-retention').filter((one) => Number.parseFloat(one) > 0);
  if (compactsHistory({ compactionHours, flags: newFlags })) {
    const hasAllHistory = retention === undefined && states.every(({ isCompacted }) => isCompacted === false);
    const warnings =
      'The old members report no compaction, but this stack compacts. Clients can then no longer read old revisions, also after a rollback.';
    return hasAllHistory ? { warnings } : {};
  }
  const remedy = 'compactionHours, compactionMinutes or compactionRevisions';
  if (retention !== undefined)
    return {
      warnings: `The old members have --auto-compaction-retention=${retention}, but this stack does not compact. The history would fill the database. Set ${remedy}, and deploy.`,
    };
  return {
    toCheck: `This stack does not compact the history. Unless a client does, as Kubernetes does, set ${remedy}.`,
  };
}

function compareOtherFlags({ facts, version, oldFlags, newFlags }: Sides): readonly Finding[] {
  const isCompared = (name: string) =>
    limits.some(({ flag }) => flag === name) || /^(quota-backend-bytes|auto-compaction-)/.test(name);
  const lost = oldFlags.filter((flag) => !newFlags.includes(flag) && !isCompared(splitFlag(flag)[0]));
  const typed = lost.map((flag) => `--${flag}`).join(' ');
  return [
    lost.length > 0 &&
      `The new members will not have these flags of the old ones: ${typed}. See docs/settings.md#changing-flags-of-etcd.`,
    ...describeUnfitFlags(version, facts.flags).map(
      (reason) => `The new members run etcd ${version} without a setting of this stack: ${reason}.`,
    ),
  ].flatMap((warnings) => (warnings === false ? [] : { warnings }));
}

function listUnseen({ adopt }: AdoptionFacts): readonly Finding[] {
  return [
    'Nothing else may add or remove members, as kOps, Talos and etcd operators do.',
    'The old hosts must be able to connect to the new members on ports 2379 and 2380. The plan only connects from new to old.',
    ...(areSecure(adopt.endpoints)
      ? [
          'The peer certificate of each old member must allow client authentication, and name the address that it connects from.',
        ]
      : []),
  ].map((toCheck) => ({ toCheck }));
}
