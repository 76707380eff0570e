/** Reads the failure that a state machine has caught, also if it is that of a nested execution. */
import { fallBackTo } from '../../agent/host/errors.ts';
import { readLastInput } from '../aws/executions.ts';
import type { Caught, Explanation, Failure } from '../sharedTasks.ts';
import { findExplanation, findNestedEnd, toFailure } from './decide/explainError.ts';

/** The cause of a failed execution is a sentence for the console, so its data is read from the history. */
export async function readExplanation(execution: string, error: string | undefined): Promise<Explanation | null> {
  return findExplanation(await readLastInput(execution), error);
}

export async function readFailure(caught: Caught): Promise<Failure> {
  const nested = findNestedEnd(caught);
  const explanation =
    nested?.Status === 'FAILED'
      ? await readExplanation(nested.ExecutionArn, nested.Error).catch(fallBackTo(null))
      : null;
  if (explanation === null) return toFailure(caught);
  const { cause: _, summary: __, finding: ___, ...failure } = explanation;
  // The request of a nested execution is not the one that the operator can change.
  return { ...failure, ...(failure.ways && { ways: failure.ways.filter(({ kind }) => kind !== 'amend') }) };
}
