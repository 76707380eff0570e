/** Chooses the execution that the page shows by itself. Pure. */
import { startedBy } from '../validate.ts';
import type { ExecutionSummary } from '../views.ts';

/**
 * Returns an execution that runs, or else the one that has ended last: a redriven one can have begun before others.
 * Each shows its nested steps itself. A daily check that has started nothing does not count.
 */
export function findLatest(list: readonly ExecutionSummary[]): ExecutionSummary | undefined {
  const hasSteps = ({ executionArn }: ExecutionSummary): boolean => list.some(({ parent }) => parent === executionArn);
  const outermost = list.filter((one) => one.parent === null && (!one.isScheduled || hasSteps(one)));
  const [lastEnded] = outermost.toSorted((a, b) => (b.stopDate ?? '').localeCompare(a.stopDate ?? ''));
  return outermost.find(({ status }) => status === 'RUNNING') ?? lastEnded;
}

export function chooseShown(list: readonly ExecutionSummary[], holder: string | undefined): string | null {
  return (
    (list.find(({ executionArn }) => executionArn === holder) ?? findLatest(list) ?? list[0])?.executionArn ?? null
  );
}

/** Returns the execution that an operator thinks of: for a hop, its upgrade. */
export function findOperation(list: readonly ExecutionSummary[], arn: string): string {
  const execution = list.find(({ executionArn }) => executionArn === arn);
  return (execution && startedBy(execution.stateMachineArn) !== null && execution.parent) || arn;
}
