/** The commands that end a halted execution. */

import { isUnlock } from '../../../tasks/advice/decide/wayOut.ts';
import { wrapped } from '../shared/form.ts';
import type { Outputs } from '../shared/outputs.ts';
import type { StatusFacts } from '../status/facts.ts';
import { canRedrive, findWaysOut } from '../status/problems/haltedOperation.ts';
import { formatCommand, type Typed } from './advice.ts';

interface Halted {
  /** ARN. */
  readonly execution: string;
  readonly outputs: Outputs;
}

/** Returns the lines of the ways out that apply now, the best first. */
export async function readWayLines(
  { execution, outputs }: Halted,
  typed: Typed,
  withUnlock = true,
): Promise<readonly string[]> {
  const { readStatus } = await import('../status/read/readStatus.ts');
  // The result of the execution is more important than the advice.
  const facts = await readStatus(outputs).catch(() => null);
  if (facts?.lock?.holder !== execution || !facts.holderEnded)
    return ['  To see what the cluster needs now:', `    ${typed('status')}`];
  return listWayLines(facts, typed, withUnlock);
}

/** Returns a reason for each way out, and below it a line with only its command. */
export function listWayLines(facts: StatusFacts, typed: Typed, withUnlock = true): readonly string[] {
  return findWaysOut(facts)
    .filter((way) => withUnlock || !isUnlock(way))
    .flatMap((way) => [
      ...wrapped(
        '  ',
        `To ${way.goal}${way.isSameAsRedrive && canRedrive(facts) ? ', as Redrive does in the console' : ''}:`,
      ),
      `    ${formatCommand(way, typed, facts.halted?.haltedInput)}`,
      ...(way.remark === undefined ? [] : wrapped('    ', `(${way.remark}.)`)),
    ]);
}
