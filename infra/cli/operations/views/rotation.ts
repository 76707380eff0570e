/** The plan and the outcome of `rotate`. */

import type { Replacement } from '#model/record/rotationRecord.ts';
import type { RotationPlan, RotationReport } from '../../../../tasks/rotation/tasks.ts';
import { labelledLines, paragraphs, sentence } from '../../shared/form.ts';
import { countText, durationText, table } from '../../shared/text.ts';
import { lostWithInstances, type View } from './view.ts';

export const rotationView: View<RotationPlan, RotationReport> = {
  plan: ({ order, alreadyReplaced, extraReplacements = 0, warnings }, { cluster }) => ({
    title: `replace ${countText(order.length, 'instance')} of cluster ${cluster}`,
    steps: order.map(
      ({ instanceId, zone, leads }) =>
        `Add a member, wait until it is healthy, and terminate ${instanceId} in ${zone}${leads ? ', now the leader' : ''}`,
    ),
    warnings,
    changes: [
      'Each of these instances is terminated after its replacement has joined. The cluster keeps serving.',
      ...(extraReplacements === 0
        ? []
        : [
            `If the zones are not balanced then, up to ${countText(extraReplacements, 'new instance')} will be replaced too.`,
          ]),
      ...(alreadyReplaced.length === 0 ? [] : [`The halted rotation has replaced ${alreadyReplaced.join(', ')}.`]),
    ],
    lost: [lostWithInstances],
    undo: ['Not possible: a terminated instance does not come back.'],
  }),
  outcome: ({ cluster, replaced, remaining = [], warnings = [], beganAt, endedAt }) => {
    const done = `${countText(replaced.length, 'instance')} of cluster ${cluster}`;
    return {
      details: paragraphs(replacementLines(replaced), labelledLines([['Warning', warnings.map(sentence)]])),
      result:
        remaining.length > 0
          ? `Not complete: replaced ${done}, and ${remaining.length} not yet.`
          : `Replaced: ${done}, in ${durationText(Date.parse(endedAt) - Date.parse(beganAt))}.`,
    };
  },
};

export function replacementLines(replaced: readonly Replacement[]): readonly string[] {
  const rows = replaced.map(({ old, newMember, beganAt, endedAt }) => [
    old,
    newMember ?? 'not known',
    durationText(Date.parse(endedAt) - Date.parse(beganAt)),
  ]);
  return rows.length === 0 ? [] : table([['old instance', 'new instance', 'took'], ...rows]);
}
