/** Describes an execution that has not succeeded. */
import { getHeading } from '#model/reports/codes.ts';
import { isRefusedState } from '../../../workflows/states/stateNames.ts';
import type { Ended } from '../executions/follow.ts';
import { labelledLines, type Outcome, paragraphs, sentence } from '../shared/form.ts';
import { commandLine } from '../shared/options.ts';
import { listWayLines, type Origin, type Typed } from './advice.ts';
import type { Result } from './execute.ts';
import { type Request, typedFor } from './request.ts';
import type { OperationName } from './table.ts';
import { waysOutLines } from './text.ts';

/** Causes of executions that were stopped or timed out. */
const endings: Readonly<Record<string, string>> = {
  ABORTED: 'the execution was stopped by an operator',
  TIMED_OUT: 'the execution timed out',
};

/** Returns what has happened, without the advice for the console. */
export function describeEnd({ status, text, cause }: Ended): string {
  return text ?? cause ?? endings[status] ?? 'the execution reported no cause';
}

/**
 * @param origin the request that has failed
 * @param headings of the runbook, if there are others than that of its code
 */
export function causeLines(
  ended: Ended,
  typed: Typed,
  origin: Origin,
  headings: readonly string[] = ended.code ? [getHeading(ended.code)] : [],
): readonly string[] {
  const { status, error = status, finding, ways = [] } = ended;
  // That heading is about the inputs of state machines.
  const runbook = headings.filter((one) => one !== 'invalid-input').map((one) => `${commandLine('runbook')} ${one}`);
  const rows = labelledLines([
    ['Halted', finding === undefined ? [] : [sentence(finding)]],
    ['Error', [error]],
    ['Cause', [sentence(describeEnd(ended))]],
    ['Runbook', runbook],
  ]);
  return paragraphs(rows, listWayLines(ways, typed, origin));
}

/** `refused`: the execution has changed nothing. `halted`: it still holds the lock. */
export type FailureKind = 'refused' | 'halted' | 'failed';

export function failureResult(name: OperationName, kind: FailureKind): string {
  if (kind === 'refused') return 'Refused: nothing was changed.';
  if (kind === 'halted') return `Halted: '${name}' is not complete, and holds the lock until you continue.`;
  return `Failed: '${name}' is not complete.`;
}

export function failureOutcome(
  request: Request,
  result: Result,
  kind: FailureKind,
  ways: readonly string[] = [],
): Outcome {
  return {
    details: paragraphs(causeLines(result, typedFor(request), request), waysOutLines(ways)),
    result: failureResult(request.name, kind),
  };
}

/** Returns whether a failed execution is known to have changed nothing: each machine has a state `... refused`. */
export function isRefused({ outcome }: Result): boolean {
  return isRefusedState(outcome);
}
