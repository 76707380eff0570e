/**
 * Before a hop turns the v2 API off, it watches for a minute whether clients use that API:
 *
 *   Look for v2 clients?
 *     yes -> Count the v2 requests -> Unused for a minute?
 *   Unused for a minute?
 *     not yet -> Watch the v2 clients for a minute -> Count the v2 requests
 *
 * A request or an open watch fails the second count.
 */

import { Duration } from 'aws-cdk-lib';
import { Chain, Choice, Condition, type IChainable, Wait, WaitTime } from 'aws-cdk-lib/aws-stepfunctions';
import { v2WatchSeconds } from '#model/reports/v2Use.ts';
import { otherwiseMeans, yes } from '../states/choices.ts';
import { stateNames } from '../states/stateNames.ts';
import { type MachineScope, step } from '../states/step.ts';
import { caught } from './failures.ts';
import type { LockHolderPaths } from './memberWaits.ts';

interface WatchOptions {
  readonly machine: MachineScope;
  readonly holder: LockHolderPaths;
  /** The first state after a failure. */
  readonly explain: IChainable;
}

/** Returns `next` with the watch before it. */
export function afterV2Watch({ machine, holder, explain }: WatchOptions, next: IChainable): IChainable {
  const { scope } = machine;
  const count = step(machine, 'Count the v2 requests', 'watchV2Clients', { ...holder, stateInput: '$' }, '$.v2Watch');
  const wait = new Wait(scope, stateNames.watchV2Clients, {
    time: WaitTime.duration(Duration.seconds(v2WatchSeconds)),
  });
  const isUnused = new Choice(scope, 'Unused for a minute?', otherwiseMeans('not yet'))
    .when(Condition.booleanEquals('$.v2Watch.isOver', true), next, yes)
    .otherwise(wait.next(count));
  count.addCatch(explain, caught).next(isUnused);
  const isDue = new Choice(scope, 'Look for v2 clients?')
    .when(Condition.isPresent('$.hop.watchesV2Clients'), count, yes)
    .otherwise(next);
  return Chain.custom(isDue, next.endStates, next);
}
