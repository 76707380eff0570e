/**
 * Plans the hops from the current release to the target, one minor release at a time, with the conditions of each hop.
 * Pure.
 *
 * agent/model/versions/hops.ts has what each minor requires. This file turns that into refusals (`listRefusedGates`), into
 * stops before the hop (`planPreparingStops`), and into the checks that workflows/upgradeHop.ts runs (`buildHop`).
 */

import type { Wording } from '#model/reports/findings.ts';
import { summarizeNames } from '#model/reports/shortTexts.ts';
import { toAmend } from '#model/reports/wayOut.ts';
import { chooseLadderSnapshotCount, getHopFacts, nextMinor, type Sourced, whyKnownBad } from '#model/versions/hops.ts';
import { latestPatch, needsV2Flag } from '#model/versions/minors.ts';
import {
  compareVersions,
  findHighestVersion,
  isOlderMinor,
  type Minor,
  minorRange,
  parseMinor,
  toClusterVersion,
} from '#model/versions/versions.ts';

import type { Gate, Hop } from '../tasks.ts';
import type { Ladder, LadderFacts } from './hop.ts';
import { planLadderDown } from './ladderDown.ts';
import { withV2Changes } from './v2Api.ts';

/** Returns all hops to the target. It refuses changes that etcd does not support, and returns what to do instead. */
export function planLadder(facts: LadderFacts, to: string): Ladder {
  const ladder = planReleases(facts, to);
  return ladder.verdict === 'refused' ? ladder : { ...ladder, hops: withV2Changes(ladder.hops, facts, to) };
}

function planReleases(facts: LadderFacts, to: string): Ladder {
  if (facts.versions.every((version) => version === to)) return { verdict: 'planned', hops: [] };
  const [from = to] = [...facts.versions].sort(compareVersions);
  const against = listReasonsAgainst(facts, from, to);
  if (against.length > 0) return { verdict: 'refused', reasons: against };
  const highest = findHighestVersion(facts.versions) ?? from;
  if (isOlderMinor(to, highest)) return planLadderDown(facts, highest, to);
  const stops = planStops(facts, from, to);
  const refusals = stops.flatMap(({ into }) => (into === null ? [] : listRefusedGates(facts, into)));
  if (refusals.length > 0) return { verdict: 'refused', reasons: refusals };
  return { verdict: 'planned', hops: stops.map((stop, index) => buildHop(facts, stop, stops[index + 1] ?? null)) };
}

/** A restart within 3.5: with the v2 API, without it, or without it after the deletion of its keys. */
type V2Stop = 'open' | 'close' | 'delete';

interface Stop {
  readonly from: string;
  readonly to: string;
  /** Minor release to which the hop leads. Null for a patch release. */
  readonly into: Minor | null;
  readonly v2?: V2Stop;
}

function listReasonsAgainst({ versions }: LadderFacts, from: string, to: string): string[] {
  const bad = whyKnownBad(to);
  const highest = findHighestVersion(versions) ?? from;
  const [lowMinor, highMinor, target] = [parseMinor(from), parseMinor(highest), parseMinor(to)];
  if (lowMinor === null || highMinor === null || target === null)
    return [`members run ${[...new Set(versions)].join(', ')}; supported releases are ${minorRange}`];
  if (highMinor !== lowMinor && nextMinor(lowMinor) !== highMinor)
    return [
      `members run ${from} and ${highest}, which are more than one minor release apart: etcd does not support this`,
    ];
  return bad === null ? [] : [`etcd ${to} must not be used: ${bad}; choose a later patch release`];
}

/** Returns the releases on the way to the target. */
function planStops(facts: LadderFacts, from: string, to: string): Stop[] {
  const target = parseMinor(to) as Minor;
  const stops: Stop[] = [];
  let at = from;
  for (let minor = parseMinor(from) as Minor; minor !== target;) {
    const next = nextMinor(minor) as Minor;
    const begun = findHighestVersion(facts.versions.filter((version) => parseMinor(version) === next));
    // If a halted upgrade has begun the hop, it has prepared it. unprepared.ts finds members that have joined since.
    const preparing = begun === null ? planPreparingStops(facts, from, at, next) : [];
    const stop = next === target ? to : (begun ?? chooseIntermediateRelease(facts, next));
    stops.push(...preparing, { from: preparing.at(-1)?.to ?? at, to: stop, into: next });
    at = stop;
    minor = next;
  }
  if (at !== to) stops.push({ from: at, to, into: null });
  // After a halted patch rollback, the member with the lowest release may have the target already.
  const highest = findHighestVersion(facts.versions) ?? to;
  if (stops.length === 0 && highest !== to) stops.push({ from: highest, to, into: null });
  return stops;
}

/**
 * Returns the stops that meet the requirements of the next minor.
 * @param from release at the start of the upgrade
 * @param at release after the earlier stops
 */
function planPreparingStops(facts: LadderFacts, from: string, at: string, next: Minor): Stop[] {
  const minor = parseMinor(at) as Minor;
  const least = findLeastPatch(facts, next);
  const stops: Stop[] = [];
  if (least !== null && compareVersions(at, least.value) < 0)
    stops.push({ from: at, to: facts.releaseOf(minor, least.value), into: null });
  const release = stops[0]?.to ?? at;
  const restart = { from: release, to: release, into: null };
  stops.push(...planV2Stops(facts, next).map((v2) => ({ ...restart, v2 })));
  // Any earlier stop takes the raft snapshot.
  return at === from && stops.length === 0 && needsSnapshotFirst(facts, minor, next) ? [restart] : stops;
}

/** Returns the intermediate release of a minor. The next hop needs no patch release before it. */
function chooseIntermediateRelease(facts: LadderFacts, minor: Minor): string {
  const after = nextMinor(minor);
  const least = after === null ? null : findLeastPatch(facts, after);
  return facts.releaseOf(minor, least?.value ?? null);
}

export function findLeastPatch({ authEnabled }: LadderFacts, into: Minor): Sourced<string> | null {
  const { leastPatch: always, leastPatchWithAuth } = getHopFacts(into);
  return always ?? (authEnabled ? leastPatchWithAuth : undefined) ?? null;
}

export function needsSnapshotFirst({ snapshotsCover, bornAt }: LadderFacts, minor: Minor, next: Minor): boolean {
  const mayHaveOlderEntries = bornAt === null || parseMinor(bornAt) !== minor;
  return getHopFacts(next).raftSnapshot !== undefined && !snapshotsCover && mayHaveOlderEntries;
}

/** Returns whether the members serve the v2 API on 3.4 and 3.5. Clients that have keys in it keep it. */
function keepsV2Api({ v2Api, v2Keys, wantsV2Api = false }: LadderFacts): boolean {
  return v2Api || wantsV2Api || (v2Keys?.length ?? 0) > 0;
}

/** Returns the stops that turn the v2 API off before 3.6. It must be on for the deletion of its keys. */
function planV2Stops(facts: LadderFacts, next: Minor): readonly V2Stop[] {
  if (getHopFacts(next).v2ApiOff === undefined) return [];
  if (keepsV2Api(facts)) return [facts.deletesV2Keys ? 'delete' : 'close'];
  return facts.deletesV2Keys && facts.v2Keys === null ? ['open', 'delete'] : [];
}

/** Returns the conditions of a hop that only the operator can establish. They are checked again before each member. */
export function listRefusedGates(facts: LadderFacts, into: Minor): Wording[] {
  const { authEnabled, v2Keys, deletesV2Keys, versions } = facts;
  const { authOff, emptyV2Store, leastPatchWithAuth: least } = getHopFacts(into);
  const refusals: Wording[] = [];
  if (emptyV2Store !== undefined && v2Keys !== null && v2Keys.length > 0 && !deletesV2Keys)
    refusals.push({
      text: `the v2 store contains ${summarizeNames(v2Keys)}, but ${emptyV2Store.reason} (${emptyV2Store.source}): move their clients and the keys that are still needed to the v3 API, or choose a target up to 3.5`,
      ways: [toAmend('delete the v2 keys once they are no longer needed', { v2Keys: 'delete' })],
    });
  if (authOff !== undefined && authEnabled)
    refusals.push(
      `etcd authentication is enabled, but ${authOff.reason} (${authOff.source}): disable it for the upgrade (etcdctl auth disable), and enable it afterwards${advisePatchBeforeAuthOff(versions)}`,
    );
  // Before the hop has begun, the plan installs the patch release.
  const hasBegun = versions.some((version) => parseMinor(version) === into);
  if (least !== undefined && authEnabled && hasBegun && versions.some((one) => compareVersions(one, least.value) < 0))
    refusals.push(
      `etcd authentication is enabled and a member runs a release before ${least.value}, but ${least.reason} (${least.source}): roll the hop back, and start the upgrade again`,
    );
  return refusals;
}

function buildHop(facts: LadderFacts, { from, to, into, v2 }: Stop, next: Stop | null): Hop {
  const raftSnapshot = next?.into != null && getHopFacts(next.into).raftSnapshot !== undefined;
  const withinMinor = from === to && (raftSnapshot || v2 !== undefined) ? 'restart' : 'patch';
  return {
    kind: into === null ? withinMinor : 'minor',
    from,
    to,
    snapshotCount: raftSnapshot ? chooseLadderSnapshotCount(facts.dataBytes) : 0,
    clusterVersion: toClusterVersion(to),
    raftSnapshot,
    v2Api: v2 === undefined ? keepsV2Api(facts) && needsV2Flag(to) : v2 === 'open',
    deletesV2Keys: v2 === 'delete',
    checksV2Store: into !== null && getHopFacts(into).emptyV2Store !== undefined,
    gates: into === null ? [] : listGates(facts, from, into),
  };
}

function listGates(facts: LadderFacts, from: string, into: Minor): Gate[] {
  const hop = getHopFacts(into);
  const toGate = (gate: Gate['gate'], state: Gate['state'], what?: Sourced<unknown>): Gate[] =>
    what === undefined ? [] : [{ gate, state, reason: what.reason, source: what.source }];
  const least = findLeastPatch(facts, into);
  return [
    ...(least === null ? [] : [patchGate(facts, from, least)]),
    ...toGate('authOff', 'met', hop.authOff),
    ...toGate('raftSnapshot', 'planned', hop.raftSnapshot),
    ...toGate('v3Key', 'planned', hop.v3Key),
    ...toGate('emptyV2Store', 'planned', hop.emptyV2Store),
    ...toGate('v2ApiOff', planV2Stops(facts, into).length > 0 ? 'planned' : 'met', hop.v2ApiOff),
    ...toGate('swapOnly', 'planned', hop.swapOnly),
  ];
}

function patchGate({ versions }: LadderFacts, from: string, { value, reason, source }: Sourced<string>): Gate {
  const state = versions.every((version) => compareVersions(version, value) >= 0) ? 'met' : 'planned';
  return { gate: 'leastPatch', state, reason: `every member runs ${value} or later: ${reason} (here ${from})`, source };
}

/** Before 3.4.28, a member rejects the token that a client got while auth was on, also when its watch reconnects. */
function advisePatchBeforeAuthOff(versions: readonly string[]): string {
  if (versions.some((version) => compareVersions(version, '3.4.28') >= 0)) return '';
  return `. If clients log in with a password, upgrade to ${latestPatch('3.4')} before you disable it: otherwise their watches can end (etcd pull request 13577)`;
}
