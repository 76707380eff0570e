/** Describes an execution that has not succeeded, for a terminal. */
import { splitSummary, withoutLockAdvice } from '../../../tasks/executions/decide/explainError.ts';
import { labelledLines, type Outcome, paragraphs, sentence } from '../shared/form.ts';
import { commandLine } from '../shared/options.ts';
import { inCommandWords, type Typed } from './advice.ts';
import type { Result } from './execute.ts';
import type { OperationName } from './table.ts';
import { waysOutLines } from './text.ts';

/** Causes of executions that were stopped or timed out. */
const endings: Readonly<Record<string, string>> = {
  ABORTED: 'the execution was stopped by an operator',
  TIMED_OUT: 'the execution timed out',
};

export interface Cause {
  /** Without the links to the runbook, and without the advice on the lock. */
  readonly text: string;
  /** Of a halt, such as `at member 2 of 3 (i-0123): its agent does not answer`. */
  readonly finding?: string | undefined;
  /** Anchors of headings in docs/runbook.md. */
  readonly headings: readonly string[];
}

export function splitCause(status: string, whole = ''): Cause {
  const { summary, details: cause } = splitSummary(whole);
  const headings = [...cause.matchAll(/docs\/runbook\.md#([a-z0-9-]+)/g)].map(([, heading = '']) => heading);
  const text = withoutLockAdvice(cause).replace(/ \(runbook: [^)]*\)/g, '');
  return {
    text: text || (endings[status] ?? 'the execution reported no cause'),
    headings: [...new Set(headings)],
    // The rest of the summary is advice for the console.
    ...(summary !== null && { finding: summary.replace(/^Halted:? /, '').replace(/\. .*/s, '') }),
  };
}

export function causeLines(name: OperationName, error: string, cause: Cause, typed: Typed): readonly string[] {
  // That heading is about the inputs of state machines.
  const headings = cause.headings.filter((heading) => heading !== 'invalid-input');
  return labelledLines([
    ['Halted', cause.finding === undefined ? [] : [sentence(cause.finding)]],
    ['Error', [error]],
    ['Cause', [sentence(inCommandWords(cause.text, name, typed))]],
    ['Runbook', headings.map((heading) => `${commandLine('runbook')} ${heading}`)],
  ]);
}

/** `refused`: the execution has changed nothing. `halted`: it still holds the lock. */
export type FailureKind = 'refused' | 'halted' | 'failed';

export function failureResult(name: OperationName, kind: FailureKind): string {
  if (kind === 'refused') return 'Refused: nothing was changed.';
  if (kind === 'halted') return `Halted: '${name}' is not complete, and holds the lock until you continue.`;
  return `Failed: '${name}' is not complete.`;
}

export function failureOutcome(
  name: OperationName,
  result: Result,
  kind: FailureKind,
  typed: Typed,
  ways: readonly string[] = [],
): Outcome {
  const { status, error = status, cause } = result;
  return {
    details: paragraphs(causeLines(name, error, splitCause(status, cause), typed), waysOutLines(ways)),
    result: failureResult(name, kind),
  };
}

/** Returns whether a failed execution is known to have changed nothing: each machine has a state `... refused`. */
export function isRefused({ outcome }: Result): boolean {
  return / refused\b/.test(outcome);
}
