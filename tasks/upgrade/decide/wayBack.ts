/** Chooses how a cluster returns to the old release after a halt, and names the point of no return. Pure. */

import type { UpgradeRecord } from '#model/record/record.ts';
import type { WayOut } from '#model/reports/wayOut.ts';
import { whyNoWayBack } from '#model/versions/hops.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { isOlderMinor, parseMinor } from '#model/versions/versions.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';
import type { Hop } from '../tasks.ts';
import { planLadder } from './ladder.ts';
import {
  getRelease,
  listInstancesToReplace,
  listMembersToRevive,
  type Releases,
  selectMembers,
  whyNoRollback,
} from './rollback.ts';
import { buildV2Return, findReleaseWithoutV2Api } from './v2Api.ts';

/**
 * Returns whether a member may have the hop's new release.
 * @param versions null for a member that has not reported its own
 */
export function hasBegun({ from, to }: Releases, versions: readonly (string | null)[]): boolean {
  return from !== to && versions.some((version) => version === null || version === to);
}

/** Returns the first point of a plan after which there is no rollback. */
export function describePointOfNoReturn(hops: readonly Hop[]): string {
  const none = 'there is no point of no return';
  if (hops.some(({ kind }) => kind === 'rollBack' || kind === 'downgrade'))
    return `${none}: you can upgrade or downgrade again afterwards`;
  const hop = hops.find(({ from, to, deletesV2Keys }) => deletesV2Keys || isOlderMinor(from, to));
  if (hop === undefined)
    return hops.every(canReturn)
      ? `${none}: a rollback is possible until the upgrade ends, and an upgrade to the old patch release after that`
      : 'the point of no return is the end of the upgrade, because the old patch release must not be installed again';
  const { kind, from, to, deletesV2Keys } = hop;
  if (deletesV2Keys)
    return `the point of no return is the deletion of the v2 keys, with etcd ${to}. Only a restore brings them back`;
  const after = canReturn(hop)
    ? `a downgrade to ${from}`
    : 'a recovery of the state before the hop, which loses the later writes';
  if (kind === 'finish')
    return `the point of no return has passed: every member runs etcd ${to}. The way back is ${after}`;
  const before = whyNoWayBack(to, from) === null ? '' : ' Until then, a rollback replaces the upgraded instances.';
  return `the point of no return is the last member: there is no rollback once it runs etcd ${to}.${before} Afterwards, the way back is ${after}`;
}

/** Returns whether the current hop may have changed something for the clients. */
export function hasChangedCluster(record: UpgradeRecord, reports: readonly MemberReport[]): boolean {
  const { current, timesBefore } = record;
  if (current === undefined) return false;
  // A downgrade lowers the cluster version before its first member.
  if (isOlderMinor(current.to, current.from)) return true;
  // The hop that deletes the v2 keys, or turns their API off, restarts the members with the same release.
  return current.from === current.to
    ? timesBefore?.v2Keys !== undefined || findReleaseWithoutV2Api(record, reports) !== null
    : hasBegun(current, selectMembers(reports).map(getRelease));
}

/** Returns the record with the time at which its current hop has changed nothing yet. */
export function withTimeBefore(record: UpgradeRecord, at: string): UpgradeRecord {
  const { current, timesBefore } = record;
  if (current === undefined || (current.from === current.to && !current.deletesV2Keys)) return record;
  return { ...record, timesBefore: { ...timesBefore, [current.deletesV2Keys ? 'v2Keys' : current.to]: at } };
}

/** Returns null if the upgrade has changed nothing. */
export function chooseWayBack(record: UpgradeRecord, reports: readonly MemberReport[]): WayOut | null {
  const { current, done } = record;
  if (current === undefined) return leaveEarlierChange(record, done.at(-1)?.to ?? record.from, reports);
  const { from, to, back } = current;
  if (whyNoRollback(current, reports) !== null) return planReturn(record, current);
  if (!back && !(from !== to && hasChangedCluster(record, reports))) return leaveEarlierChange(record, from, reports);
  // A rollback restarts the member, which stops a cluster that has no other.
  const servesAlone = reports.length === 1 && reports[0]?.description?.phase !== 'crashLooping';
  if (!back && servesAlone && record.strategy === 'replace' && canReturn(current))
    return goBack(`return to etcd ${from} on a new instance`, { to: from, strategy: 'replace' });
  const replaced = listInstancesToReplace(current, reports);
  const how = replaced.length === 0 ? '' : ` by replacing the instances that run ${to}`;
  const way = goBack(`roll back to etcd ${from}${how}`, { action: 'rollBack' });
  const down = reports.filter(({ description }) => description?.phase === 'crashLooping').map((one) => one.instanceId);
  if (down.length < 2 || listMembersToRevive(current, reports).length > 0) return way;
  return {
    ...way,
    remark: `This rollback repairs only one member that is down: first repair all but one of ${down.join(', ')}`,
  };
}

/** The current hop has changed no release, which leaves deleted v2 keys, a v2 API that is off, or an earlier hop. */
function leaveEarlierChange(record: UpgradeRecord, running: string, reports: readonly MemberReport[]): WayOut | null {
  const withV2Keys = record.timesBefore?.v2Keys;
  if (withV2Keys !== undefined && parseMinor(running) === '3.5') return planRestore('the v2 keys', withV2Keys);
  if (findReleaseWithoutV2Api(record, reports) !== null)
    return record.current === undefined
      ? buildV2Return(running)
      : goBack(`roll back to etcd ${running} with the v2 API`, { action: 'rollBack' });
  const earlier = [record.from, ...record.done.map(({ to }) => to)].findLast((release) => release !== running);
  return earlier === undefined ? null : planReturn(record, { from: earlier, to: running });
}

/** Returns whether RollingUpgrade has a plan to the old release of a hop that every member has taken. */
export function canReturn({ from, to }: Releases): boolean {
  // Only the releases decide that.
  const data = { bornAt: null, snapshotsCover: true, authEnabled: false, dataBytes: 0 };
  const v2 = { v2Keys: null, v2Api: false, deletesV2Keys: false };
  return planLadder({ ...data, ...v2, versions: [to], releaseOf: latestPatch }, from).verdict === 'planned';
}

function planReturn(record: UpgradeRecord, hop: Releases): WayOut {
  if (canReturn(hop)) return goBack(`downgrade to etcd ${hop.from}`, { to: hop.from });
  return planRestore(`etcd ${hop.from}`, findTimeBefore(record, hop));
}

/** Returns a time before the first member of a hop, in ISO 8601. A hop that reads no alarm has noted none. */
export function findTimeBefore({ timesBefore, done, beganAt }: UpgradeRecord, { from, to }: Releases): string {
  return timesBefore?.[to] ?? done.findLast((hop) => hop.to === from)?.endedAt ?? beganAt;
}

function goBack(goal: string, input: WayOut['input']): WayOut {
  return { kind: 'back', machine: 'RollingUpgrade', input, goal };
}

function planRestore(what: string, at: string): WayOut {
  const goal = `plan a restore of the state with ${what}, which loses the later writes`;
  return { kind: 'recover', machine: 'RecoverCluster', input: { to: at, dryRun: true }, goal };
}
