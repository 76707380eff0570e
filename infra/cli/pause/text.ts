/** The result of `pause` and `resume`. Pure. */

import { describePause, type ScopedPause } from '#model/record/pause.ts';
import { isOwnStep } from '../../../tasks/executions/decide/executionNames.ts';
import { isExecution } from '../executions/names.ts';
import { listWayLines, type Typed, toStop } from '../operations/advice.ts';

/** What `--json` prints. */
export interface PauseChange {
  /** The pauses that the command has begun or ended. */
  readonly changed: readonly ScopedPause[];
  /** Those that are in force afterwards. */
  readonly pauses: readonly ScopedPause[];
  readonly confirmed: readonly string[];
  readonly unconfirmed: readonly { readonly instanceId: string; readonly reason: string }[];
  /** The operation that runs in spite of the new pause. Absent: none. */
  readonly operation?: { readonly machine: string; readonly execution: string } | 'unknown';
}

/** @param resume the command that ends the pause */
export function describeChange(change: PauseChange, isPause: boolean, resume: string, typed: Typed): string {
  const { changed, pauses, confirmed, unconfirmed } = change;
  const ended = changed.map(({ instanceId }) => `The pause of ${instanceId ?? 'the cluster'} has ended.`);
  return [
    ...(isPause ? [] : ended.length > 0 ? ended : ['The DynamoDB table has no such pause. Nothing was changed.']),
    ...pauses.map((pause) => `Paused: ${describePause(pause)}`),
    ...(changed.length > 0 && confirmed.length > 0 ? [`Confirmed by the agents of ${confirmed.join(', ')}.`] : []),
    ...unconfirmed.map(({ instanceId, reason }) => `Not confirmed by ${instanceId}: ${reason}`),
    ...describeOperation(change, typed),
    ...(pauses.length > 0 ? [`To end it early: ${resume}`] : []),
    '',
  ].join('\n');
}

function describeOperation({ operation }: PauseChange, typed: Typed): readonly string[] {
  if (operation === undefined) return [];
  if (operation === 'unknown')
    return ['Warning: a running operation continues. Run status to see whether there is one.'];
  const { machine, execution } = operation;
  const howFar = isOwnStep(execution) ? 'at least with its current step' : 'also on paused members';
  return [
    `Warning: ${machine} is running, and continues ${howFar}.`,
    ...listWayLines(isExecution(execution) ? [toStop(execution)] : [], typed),
  ];
}
