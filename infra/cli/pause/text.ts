/** The result of `pause` and `resume`. Pure. */
import { describePause, type ScopedPause } from '#model/record/pause.ts';

/** What `--json` prints. */
export interface PauseChange {
  /** The pauses that the command has begun or ended. */
  readonly changed: readonly ScopedPause[];
  /** Those that are in force afterwards. */
  readonly pauses: readonly ScopedPause[];
  readonly confirmed: readonly string[];
  readonly unconfirmed: readonly { readonly instanceId: string; readonly reason: string }[];
}

/** @param resume the command that ends the pause */
export function describeChange(change: PauseChange, isPause: boolean, resume: string): string {
  const { changed, pauses, confirmed, unconfirmed } = change;
  const ended = changed.map(({ instanceId }) => `The pause of ${instanceId ?? 'the cluster'} has ended.`);
  return [
    ...(isPause ? [] : ended.length > 0 ? ended : ['The DynamoDB table has no such pause. Nothing was changed.']),
    ...pauses.map((pause) => `Paused: ${describePause(pause)}`),
    ...(changed.length > 0 && confirmed.length > 0 ? [`Confirmed by the agents of ${confirmed.join(', ')}.`] : []),
    ...unconfirmed.map(({ instanceId, reason }) => `Not confirmed by ${instanceId}: ${reason}`),
    ...(pauses.length > 0 ? [`To end it early: ${resume}`] : []),
    '',
  ].join('\n');
}
