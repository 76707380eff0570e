/** Decides whether the application's alarms gate an upgrade, and adds that to its plan. Pure. */

import type { AlarmGate, BakeTime } from '#model/record/alarmGate.ts';
import type { UpgradeRecord } from '#model/record/record.ts';
import { compareVersions, parseVersion } from '#model/versions/versions.ts';
import { formatSeconds, nameAlarms, warnOfMissingData } from '../../cluster/decide/alarmStates.ts';
import { refuseWith } from '../../input/machineInput.ts';
import type { BakeCheck, CheckedUpgrade, UpgradePlan } from '../tasks.ts';
import { withWarnings } from './summaries.ts';
import { sumSeconds } from './upgradeDuration.ts';
import { onlyTurnsV2ApiOn } from './v2Api.ts';
import { hasBegun } from './wayBack.ts';

/** An alarm can fire because of the release that the members leave, so no way back is gated. */
function goesBack({ hops, order, to }: UpgradePlan): boolean {
  const isNewer = (version: string) => parseVersion(version) !== null && compareVersions(version, to) > 0;
  // The alarm can fire because a client lacks the v2 API.
  if (onlyTurnsV2ApiOn(hops)) return true;
  return (
    hops.some(({ kind, from }) => kind === 'rollBack' || isNewer(from)) || order.some(({ version }) => isNewer(version))
  );
}

/**
 * Returns the bake time of an execution; null if it reads no alarm.
 * @throws InputFault if the input has a bake time that cannot apply
 */
export function chooseBakeSeconds(
  plan: UpgradePlan,
  { action, bakeTimeSeconds, ignoreAlarms }: CheckedUpgrade,
  gate: AlarmGate | undefined,
  halted: UpgradeRecord | null,
): number | null {
  if (gate === undefined || goesBack(plan)) {
    refuseWith(
      gate === undefined
        ? 'a cluster that lacks the setting upgradeAlarms'
        : 'a return to an older release, which no alarm halts',
      { bakeTimeSeconds },
    );
    return null;
  }
  if (ignoreAlarms || plan.hops.length === 0) return null;
  return bakeTimeSeconds ?? (action === 'resume' ? halted?.bakeSeconds : undefined) ?? gate.bakeSeconds;
}

/** Returns the plan of an upgrade that watches the alarms. */
export function withBakeTimes(plan: UpgradePlan, gate: AlarmGate): UpgradePlan {
  const { alarms, bakeSeconds } = gate;
  const [first] = plan.hops;
  const isBegun =
    first !== undefined &&
    hasBegun(
      first,
      plan.order.map(({ version }) => version),
    );
  const estimates = (plan.estimates ?? []).map((hop, index) => ({
    ...hop,
    pauseSeconds: hop.pauseSeconds + bakeSeconds,
    otherSeconds: hop.otherSeconds + (isBegun && index === 0 ? bakeSeconds : 0),
  }));
  const estimatedSeconds = sumSeconds(estimates);
  const notes = [
    `after each member, also the last, it watches ${nameAlarms(alarms)} for a bake time of ${formatSeconds(bakeSeconds)}`,
  ];
  return { ...plan, estimates, estimatedSeconds, bakeSeconds, alarmNotes: notes };
}

/** Returns the plan of an upgrade that reads none of the cluster's alarms. */
export function withoutBakeTimes(plan: UpgradePlan, { alarms }: AlarmGate): UpgradePlan {
  if (plan.hops.length === 0) return plan;
  if (goesBack(plan)) return { ...plan, alarmNotes: ['no alarm halts the way back'] };
  return withWarnings({ ...plan, alarmNotes: [] }, [`this execution ignores ${nameAlarms(alarms)}`]);
}

/** A hop has up to 17 bake times, a check 9 events, and a history at most 25,000 (Step Functions guide: Service quotas). */
const mostChecks = 120;
const usualIntervalSeconds = 10;

/** Returns the result of a check at which no alarm fired. */
export function continueBake(
  { alarms, endsAt }: BakeTime,
  bakeSeconds: number,
  withoutData: readonly string[],
  nowMs: number,
): BakeCheck {
  const leftSeconds = Math.max(0, Math.ceil((Date.parse(endsAt) - nowMs) / 1_000));
  const intervalSeconds = Math.max(usualIntervalSeconds, Math.ceil(bakeSeconds / mostChecks));
  const isOver = leftSeconds === 0;
  const state = isOver
    ? `The upgrade continues, because ${nameAlarms(alarms)} did not fire.`
    : `Bake time: the upgrade watches ${nameAlarms(alarms)} for another ${formatSeconds(leftSeconds)}.`;
  const summary = [state, ...warnOfMissingData(withoutData).map((warning) => `Warning: ${warning}.`)].join(' ');
  return { summary, isOver, waitSeconds: Math.min(leftSeconds, intervalSeconds) };
}
