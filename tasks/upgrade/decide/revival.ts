/** Decides which requests revive crashing members, and with which release. rollback.ts chooses the members. Pure. */

import type { UpgradeRecord } from '#model/record/record.ts';
import type { WayOut } from '#model/reports/wayOut.ts';
import { compareVersions, parseMinor } from '#model/versions/versions.ts';
import { type ClusterFacts, toReports } from '../../cluster/decide/clusterFacts.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';
import { dayMs } from '../../maintenance/decide/window.ts';
import type { CheckedUpgrade } from '../tasks.ts';
import { getRelease, listMembersToRevive, type Releases } from './rollback.ts';
import { canReturn } from './wayBack.ts';

export interface Patch extends Releases {
  /** Whether no other hop has begun since. */
  readonly isLastHop: boolean;
}

/**
 * Returns the patches in a record that members can return from, the latest first. Their data has worked with `from`. Of
 * the upgrades before it, the record keeps only the patch that the members still ran.
 */
export function listPatches(upgrade: UpgradeRecord | null): readonly Patch[] {
  if (upgrade === null) return [];
  const { from, current, done, earlierPatch } = upgrade;
  const finished = done.map(({ to }, index) => ({ from: done[index - 1]?.to ?? from, to }));
  // An unfinished return still has members with the newer release.
  const hops = [...(current ? [sortReleases(current)] : []), ...finished.toReversed()];
  return [
    ...hops.map((hop, index) => ({ ...hop, isLastHop: index === 0 })),
    ...(earlierPatch ? [{ ...earlierPatch, isLastHop: false }] : []),
  ].filter((hop) => isPatch(hop) && canReturn(hop));
}

const sortReleases = ({ from, to }: Releases): Releases =>
  compareVersions(from, to) < 0 ? { from, to } : { from: to, to: from };

const isPatch = ({ from, to }: Releases): boolean =>
  parseMinor(from) === parseMinor(to) && compareVersions(from, to) < 0;

export interface CrashingPatch extends Patch {
  /** Those that a return to `from` revives. */
  readonly members: readonly string[];
}

/**
 * Returns the patch on which members crash, if a return revives them.
 * @param size as listMembersToRevive
 */
export function findCrashingPatch(
  upgrade: UpgradeRecord | null,
  reports: readonly MemberReport[],
  size?: number,
): CrashingPatch | null {
  const hasOnlyMinorOf = ({ to }: Patch): boolean =>
    reports.every((report) => parseMinor(getRelease(report) ?? to) === parseMinor(to));
  const patches = listPatches(upgrade)
    .filter(hasOnlyMinorOf)
    .map((patch) => ({ ...patch, members: listMembersToRevive(patch, reports, size) }));
  return patches.find(({ members }) => members.length > 0) ?? null;
}

/**
 * Returns whether the patch is the likely cause. If a single member crashes on a patch that has proved itself, that member
 * more likely has a fault of its own, which the agents repair.
 * @param isOld whether the upgrade has ended long ago
 */
export function isLikelyCause(patch: CrashingPatch, reports: readonly MemberReport[], isOld = false): boolean {
  const isProven = isOld || !patch.isLastHop;
  return !isProven || patch.members.length > 1 || !reports.some(({ description }) => description?.answersReads);
}

/**
 * Returns the patch that members should return from, outside a halt of its own upgrade; null if there is none.
 * @param size as listMembersToRevive
 */
export function findSuspectedPatch(
  upgrade: UpgradeRecord | null,
  reports: readonly MemberReport[],
  size: number,
  nowMs: number,
): CrashingPatch | null {
  const patch = findCrashingPatch(upgrade, reports, size);
  const isOld = upgrade?.endedAt !== undefined && nowMs - Date.parse(upgrade.endedAt) > dayMs;
  return patch !== null && isLikelyCause(patch, reports, isOld) ? patch : null;
}

export function buildReturn({ from }: CrashingPatch): WayOut {
  const goal = `return to etcd ${from} with all data`;
  return { kind: 'back', machine: 'RollingUpgrade', input: { to: from }, goal };
}

/** Returns the members that a request revives. Such a request must not wait for a healthy or a complete cluster. */
export function listRevivedBy(
  { action, to }: Pick<CheckedUpgrade, 'action' | 'to'>,
  { upgrade, surveys, groups }: Pick<ClusterFacts, 'upgrade' | 'surveys' | 'groups'>,
): readonly string[] {
  const reports = toReports(surveys);
  const size = groups.reduce((sum, { desiredCapacity }) => sum + desiredCapacity, 0);
  if (upgrade?.current && (action === 'rollBack' || (action === 'resume' && upgrade.current.back)))
    return listMembersToRevive(upgrade.current, reports, size);
  const patch = findCrashingPatch(upgrade, reports, size);
  const target = action === 'upgrade' ? to : upgrade?.to;
  return patch !== null && patch.from === target ? patch.members : [];
}
