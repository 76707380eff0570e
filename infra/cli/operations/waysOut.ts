/** The commands that end a halted execution. */

import { isUnlock } from '../../../tasks/advice/decide/wayOut.ts';
import type { Outputs } from '../shared/outputs.ts';
import type { StatusFacts } from '../status/facts.ts';
import { canRedrive, findWaysOut } from '../status/problems/haltedOperation.ts';
import { listWayLines, type Typed } from './advice.ts';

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
  return listHaltLines(facts, typed, withUnlock);
}

/** Returns the lines of the ways out of the halt in these facts. */
export function listHaltLines(facts: StatusFacts, typed: Typed, withUnlock = true): readonly string[] {
  const ways = findWaysOut(facts)
    .filter((way) => withUnlock || !isUnlock(way))
    .map((way) => ({ ...way, isSameAsRedrive: way.isSameAsRedrive === true && canRedrive(facts) }));
  return listWayLines(ways, typed, { input: facts.halted?.haltedInput ?? {} });
}
