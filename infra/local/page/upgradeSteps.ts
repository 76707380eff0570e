/** The steps of an upgrade: one for each member in the current hop, and one for each other hop. Pure. */

import type { HistoryEvent } from '@aws-sdk/client-sfn';
import type { NextMember } from '../../../tasks/sharedTasks.ts';
import type { Hop } from '../../../tasks/upgrade/tasks.ts';
import { anyMemberUpgrade } from '../../../workflows/states/stateNames.ts';
import { durationText } from '../../cli/shared/text.ts';
import { advance, type HopProgress, nothingYet, type Progress } from '../../cli/upgrade/progress.ts';
import { stepOf } from '../../cli/upgrade/steps.ts';
import type { StateStatus, StepView } from './views.ts';

/**
 * @param events with those of the hops
 * @param status of the execution, and so of the step that has not ended
 */
export function listUpgradeSteps(events: readonly HistoryEvent[], status: StateStatus): readonly StepView[] {
  const steps = events.flatMap((event) => stepOf(event) ?? []);
  const progress = steps.reduce(advance, nothingYet);
  const planned = progress.plan?.hops ?? [];
  const hop = progress.hops.at(-1) ?? planned[0];
  if (hop === undefined) return [];
  const endMs = status === 'running' ? undefined : events.at(-1)?.timestamp?.getTime();
  const lastChoice = steps.findLast(({ state, type }) => state === anyMemberUpgrade && type === 'entered');
  const isOfHop = lastChoice !== undefined && lastChoice.atMs >= (progress.hops.at(-1)?.beganAtMs ?? 0);
  const later = isOfHop ? (lastChoice.data.next as NextMember).later : [];
  const ofHop = (one: Pick<Hop, 'from' | 'to'>) => ({ title: 'All members', change: describeChange(one) });
  return [
    ...progress.hops.slice(0, -1).map((one) => ({ ...ofHop(one), status: 'succeeded' as const, ...timesOf(one) })),
    ...listMembers(progress, { members: [], ...hop, later }, { status, endedAtMs: endMs }),
    ...planned.slice(Math.max(1, progress.hops.length)).map((one) => ({ ...ofHop(one), status: 'waiting' as const })),
  ];
}

function listMembers(
  { members, doing }: Progress,
  hop: Pick<HopProgress, 'from' | 'to' | 'members'> & Partial<Pick<NextMember, 'later'>>,
  unfinished: Pick<StepView, 'status' | 'endedAtMs'>,
): readonly StepView[] {
  const change = describeChange(hop);
  const begun = hop.members.map(({ member, newMember, downMs, ...times }): StepView => {
    const step = { title: '', instanceId: member, change, ...timesOf(times) };
    if (times.endedAtMs === null) {
      const isNamed = unfinished.status === 'running' && doing !== anyMemberUpgrade;
      return { ...step, ...unfinished, phase: (isNamed && doing) || undefined };
    }
    const phase = newMember === null ? `Done, was down for ${durationText(downMs ?? 0)}` : `Replaced by ${newMember}`;
    return { ...step, status: 'succeeded', phase };
  });
  const known = hop.members.flatMap(({ member, newMember }) => [member, newMember]);
  const others = members
    .map(({ member, newMember, after }) => ({ instanceId: newMember ?? member, after }))
    .filter(({ instanceId }) => !known.includes(instanceId));
  // A rollback and a resumed upgrade find members that have the target already. The hop knows better than the plan,
  // because the step of a stopped execution can end after that plan.
  const isSpared = ({ instanceId, after }: (typeof others)[number]): boolean =>
    after === hop.to && hop.from !== hop.to && !hop.later?.includes(instanceId);
  const spared = { title: '', change: hop.to, status: 'succeeded', phase: 'Needs no change' } as const;
  return [
    ...others.filter(isSpared).map(({ instanceId }) => ({ ...spared, instanceId })),
    ...begun,
    ...others
      .filter((one) => !isSpared(one))
      .map(({ instanceId }): StepView => {
        return { title: '', instanceId, change, status: unfinished.status === 'succeeded' ? 'succeeded' : 'waiting' };
      }),
  ];
}

const describeChange = ({ from, to }: Pick<Hop, 'from' | 'to'>): string => (from === to ? to : `${from} → ${to}`);

function timesOf({ beganAtMs, endedAtMs }: Pick<HopProgress, 'beganAtMs' | 'endedAtMs'>) {
  return { beganAtMs, endedAtMs: endedAtMs ?? undefined };
}
