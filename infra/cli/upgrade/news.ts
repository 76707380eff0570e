/** Selects the steps that are reported, with one line for each. Pure. */

import type { Loss, NextMember } from '../../../tasks/sharedTasks.ts';
import { directionWords, findDirection } from '../../../tasks/upgrade/decide/direction.ts';
import type { BakeCheck } from '../../../tasks/upgrade/tasks.ts';
import { anyMemberUpgrade, bakeStates, lossStates, stateNames } from '../../../workflows/states/stateNames.ts';
import { aboutText, bytesText, countText } from '../shared/text.ts';
import { currentHop, currentMember, type Progress } from './progress.ts';
import { isCaught, pauseSeconds, type Step } from './steps.ts';
import { describeHop } from './way.ts';

/** States whose name is reported when they are entered. */
export const shown: ReadonlySet<string> = new Set([
  stateNames.storeRelease,
  stateNames.installRelease,
  stateNames.watchV2Clients,
  stateNames.deleteV2Keys,
  stateNames.checkV2Store,
  stateNames.enableDowngrade,
  stateNames.allowJoining,
  stateNames.replaceInstances,
  stateNames.awaitNewMember,
  stateNames.awaitNewMemberHealth,
  stateNames.terminateOldInstance,
  stateNames.awaitMemberGone,
  stateNames.restoreGroup,
  stateNames.restoreGroupAfterFailure,
  stateNames.stopJoining,
  stateNames.stopJoiningAfterFailure,
  stateNames.awaitClusterVersion,
  stateNames.takeRaftSnapshots,
]);

type Text = (progress: Progress, step: Step) => string | null;

/** Texts that replace the name of an entered state. */
export const enteredNews: Readonly<Record<string, Text>> = {
  [stateNames.upgradeByOneHop]: (progress) => {
    const hop = currentHop(progress);
    return hop && `Hop ${hop.number} of ${hop.of}: ${describeHop(hop)}`;
  },
  [anyMemberUpgrade]: (progress, { data }) => {
    const member = currentMember(progress);
    const hop = currentHop(progress);
    const { verb } = directionWords[hop === null ? 'upgrade' : findDirection(hop)];
    return (
      member &&
      `  ${member.member}${member.leads ? ', the leader' : ''}: ${verb}${place(progress, (data.next as NextMember).remaining)}`
    );
  },
  [stateNames.addInstance]: (progress) =>
    currentHop(progress)?.kind === 'rollBack'
      ? `  ${currentMember(progress)?.member}: replace its instance`
      : `  ${currentMember(progress)?.member}: add a new instance first${place(progress)}`,
  // There is no backup before a patch release.
  [stateNames.backUpCluster]: (_, { state, data }) =>
    (data.backups as readonly unknown[]).length > 0 ? `  ${state}` : null,
  [lossStates.question]: (_, { data }) => (data.loss as Partial<Loss>).summary ?? null,
  [lossStates.plan]: () => 'All members are healthy voters again: planning the rest',
  [bakeStates.wait]: ({ doingSinceMs }, { atMs, data }) =>
    doingSinceMs === atMs ? `  ${(data.bake as BakeCheck).summary}` : null,
  [stateNames.pauseBeforeMember]: paused,
  [stateNames.pauseBeforeInstance]: paused,
};

/** Texts for the result of a state. */
export const leftNews: Readonly<Record<string, Text>> = {
  [stateNames.planUpgrade]: ({ plan }) =>
    plan &&
    `Plan: cluster ${plan.cluster} from ${plan.from} to ${plan.to} in ${countText(plan.hops.length, 'hop')}, about ${aboutText(plan.estimatedSeconds * 1_000)}`,
  [bakeStates.check]: ({ doing }, { data }) => {
    const { isOver, summary } = data.bake as BakeCheck;
    return isOver && doing === bakeStates.wait ? `  ${summary}` : null;
  },
  [stateNames.takeLock]: () => 'Operation lock taken',
  [stateNames.upgradeByOneHop]: ({ hops }) => {
    const hop = hops.at(-1);
    return hop === undefined ? null : `Hop ${hop.number} of ${hop.of} done`;
  },
  [stateNames.backUpMember]: (_, { data }) => {
    const { member, key, bytes } = data.done as { member: string; key: string; bytes: number };
    return `  ${member}: ${bytesText(bytes)} backed up to ${key}`;
  },
  [anyMemberUpgrade]: (_, { data }) => {
    const { member, version, downMs } = data.done as { member: string; version: string; downMs: number };
    return `  ${member}: runs ${version}${downMs > 0 ? `, ${downMs} ms without etcd` : ' already'}`;
  },
  [stateNames.recordReplacement]: ({ hops }) => {
    const replaced = hops.at(-1)?.members.at(-1);
    return replaced?.newMember ? `  ${replaced.member}: replaced by ${replaced.newMember}` : null;
  },
  [stateNames.awaitClusterVersion]: (_, { data }) => {
    const { clusterVersion } = data.hop as { clusterVersion: string };
    return clusterVersion === '' ? null : `  every member reports the cluster version ${clusterVersion}`;
  },
};

/** @param progress including the step */
export function newsOf(progress: Progress, step: Step): string | null {
  const { state, type } = step;
  if (type === 'left') return isCaught(step) ? null : (leftNews[state]?.(progress, step) ?? null);
  const textOf = enteredNews[state];
  if (textOf !== undefined) return textOf(progress, step);
  return shown.has(state) ? `${currentHop(progress) === null ? '' : '  '}${state}` : null;
}

/**
 * Returns the position of the member within the hop: `, 2 of 3`.
 * @param remaining including this member. A resumed hop has not seen the members that were done before
 */
function place(progress: Progress, remaining?: number): string {
  const hop = currentHop(progress);
  if (hop === null || hop.members.length > hop.size) return '';
  // A rollback changes only the members that the halted hop has reached.
  if (hop.kind === 'rollBack') return `, ${hop.members.length} of ${hop.members.length + (remaining ?? 1) - 1}`;
  return `, ${remaining === undefined ? hop.members.length : hop.size - remaining + 1} of ${hop.size}`;
}

function paused(_: Progress, step: Step): string | null {
  const seconds = pauseSeconds(step);
  return seconds > 0 ? `  ${step.state}: ${seconds} s` : null;
}
