/** The ways out of a halted or paused upgrade, by the rules of its plan. Pure. */

import { isOfHolder } from '#model/record/lockHolder.ts';
import type { UpgradeRecord } from '#model/record/record.ts';
import type { WayOut } from '#model/reports/wayOut.ts';
import { compareVersions, isOlderMinor } from '#model/versions/versions.ts';
import { buildResumeInput, type HaltFacts } from '../../advice/decide/wayOut.ts';
import { isSwitchedOff } from '../../cluster/decide/clusterPicture.ts';
import { listVoters } from '../../cluster/decide/memberReports.ts';
import { rebalancingWarning } from './hop.ts';
import { buildReturn, findCrashingPatch, isLikelyCause } from './revival.ts';
import { crashesOn, getRelease, listMembersToRevive, selectMembers } from './rollback.ts';
import { findReleaseWithoutV2Api } from './v2Api.ts';
import { chooseWayBack, hasChangedCluster } from './wayBack.ts';

const machine = 'RollingUpgrade';

export function listWaysOfUpgrade(facts: HaltFacts): readonly WayOut[] {
  const ways = listWaysOfRecord(facts);
  const returns = canRollbackRevive(facts) ? [] : listReturns(facts);
  return returns.length === 0 ? ways : [...returns, ...ways.filter(({ kind }) => kind !== 'back')];
}

function listWaysOfRecord(facts: HaltFacts): readonly WayOut[] {
  const { lock, upgrade, reports } = facts;
  if (upgrade === null || (upgrade.endedAt !== undefined && !isOfHolder(upgrade, lock)))
    return [abandonTo('release the lock', 'No member was changed: start the upgrade again afterwards')];
  const isSameAsRedrive = upgrade.execution === lock.holder;
  const resume = { ...buildResumption(upgrade, facts), isSameAsRedrive };
  if (upgrade.endedAt !== undefined) return [resume];
  if (keepsSuccessorWaiting(upgrade, facts)) return [abandonDowngrade(upgrade, facts)];

  const abandon = buildAbandonment(facts);
  // The members that crash on both releases have another fault, which a resumption does not cure.
  if (leavesCrashingRelease(upgrade))
    return crashesOnNewRelease(upgrade, facts) ? [abandon, resume] : [resume, abandon];
  const back = chooseWayBack(upgrade, reports);
  const isHeldByAlarm = isAfterAlarm(upgrade, facts) || awaitsAlarms(upgrade, facts);
  if (back === null) return isHeldByAlarm ? [abandon, resume] : [resume, abandon];
  if (upgrade.current?.back)
    return back.input.action === 'rollBack'
      ? [{ ...back, isSameAsRedrive }, abandon]
      : [back, { ...resume, isSameAsRedrive: false }, abandon];
  if (isHeldByAlarm || (back.input.action === 'rollBack' && crashesOnNewRelease(upgrade, facts)))
    return [back, resume, abandon];
  const isChanged = hasChangedCluster(upgrade, reports) || findReleaseWithoutV2Api(upgrade, reports) !== null;
  return isChanged ? [resume, back, abandon] : [resume, abandon];
}

/** Returns the way back if it brings a lost quorum back. Unlike a recovery, it keeps every write. */
export function listRevivingWays(facts: HaltFacts): readonly WayOut[] {
  if (facts.lock.purpose !== machine) return [];
  if (!canRollbackRevive(facts)) return listReturns(facts);
  return listWaysOfRecord(facts).filter(({ input }) => input.action === 'rollBack');
}

function canRollbackRevive({ lock, upgrade, reports }: HaltFacts): boolean {
  if (upgrade?.current === undefined || upgrade.endedAt !== undefined || leavesCrashingRelease(upgrade)) return false;
  return listMembersToRevive(upgrade.current, reports, lock.instances?.length).length > 0;
}

function leavesCrashingRelease({ current, crashedOn }: UpgradeRecord): boolean {
  return current !== undefined && current.from === crashedOn && !current.back;
}

/** A patch can also crash after its hop has finished, or while the members return from it. */
function listReturns({ lock, upgrade, reports }: HaltFacts): readonly WayOut[] {
  const patch = findCrashingPatch(upgrade, reports, lock.instances?.length);
  return patch !== null && isLikelyCause(patch, reports) ? [buildReturn(patch)] : [];
}

/** An alarm also counts if it began after the upgrade had halted for another reason. */
function isAfterAlarm({ bakeSeconds, hasAlarmFired }: UpgradeRecord, { lock, firing }: HaltFacts): boolean {
  return lock.alarmHalt !== undefined || hasAlarmFired === true || (firing.length > 0 && bakeSeconds !== undefined);
}

/** The plan of a resumption refuses an alarm that it cannot read. */
function awaitsAlarms({ bakeSeconds }: UpgradeRecord, { hasUnreadAlarms }: HaltFacts): boolean {
  return hasUnreadAlarms === true && bakeSeconds !== undefined;
}

function crashesOnNewRelease({ current }: UpgradeRecord, { reports }: HaltFacts): boolean {
  return reports.some((report) => crashesOn(current?.to, report));
}

function buildResumption(upgrade: UpgradeRecord, facts: HaltFacts): WayOut {
  const { from, current } = upgrade;
  const to = current?.back ? current.to : upgrade.to;
  const way: WayOut = { kind: 'resume', machine, input: buildResumeInput(facts.lock), goal: `continue to etcd ${to}` };
  if (upgrade.endedAt !== undefined) return { ...way, goal: 'release the lock of the finished upgrade' };
  const isGated = facts.firing.length > 0 && compareVersions(to, from) > 0;
  if (isAfterAlarm(upgrade, facts) || (isGated && current?.back))
    return { ...way, goal: `${way.goal} after the alarm has ended, if etcd is not its cause` };
  if (awaitsAlarms(upgrade, facts)) return { ...way, goal: `${way.goal} once the alarms can be read` };
  if (!isGated) return way;
  return { ...way, input: { ...way.input, ignoreAlarms: true }, goal: `${way.goal} without the alarms, as before` };
}

function abandonTo(goal: string, remark: string | null): WayOut {
  return { kind: 'abandon', machine, input: { action: 'abandon' }, goal, ...(remark !== null && { remark }) };
}

function buildAbandonment({ reports }: HaltFacts): WayOut {
  const [release, ...others] = new Set(selectMembers(reports).map(getRelease));
  return release != null && others.length === 0
    ? abandonTo(`stay with etcd ${release} and release the lock`, null)
    : abandonTo('leave each member with its release and release the lock', `Note that ${rebalancingWarning}`);
}

/** etcd admits no member during a downgrade, and its steps need all members. */
function keepsSuccessorWaiting({ current }: UpgradeRecord, { reports, seen }: HaltFacts): boolean {
  if (current === undefined || !isOlderMinor(current.to, current.from)) return false;
  return (
    (seen !== undefined && isSwitchedOff(seen)) ||
    listVoters(reports).some((name) => reports.every(({ instanceId }) => instanceId !== name)) ||
    selectMembers(reports).length < reports.length ||
    reports.some(({ description }) => description?.phase === 'joining')
  );
}

function abandonDowngrade({ to, current }: UpgradeRecord, { reports }: HaltFacts): WayOut {
  const running = reports.filter(({ description }) => description?.member);
  const isFinished = running.length > 0 && running.every((report) => getRelease(report) === to);
  const remark = isFinished
    ? `That finishes it, since all other members run etcd ${to}`
    : `That cancels it: start ${current?.back ? 'an upgrade' : 'the downgrade'} to etcd ${to} again after the new member has joined`;
  return abandonTo('admit a new member, which cannot join during a downgrade', remark);
}
