/** The commands that end a halted execution. */

import type { WayOut } from '#model/reports/wayOut.ts';
import { buildWait, isUnlock } from '../../../tasks/advice/decide/wayOut.ts';
import { readItem } from '../../../tasks/aws/record.ts';
import type { Outputs } from '../shared/outputs.ts';
import type { StatusFacts } from '../status/facts.ts';
import { canRedrive, findWaysOut } from '../status/problems/haltedOperation.ts';
import { listWayLines, type Origin, type Typed } from './advice.ts';

interface Halted {
  /** ARN. */
  readonly execution: string;
  readonly outputs: Outputs;
}

interface HaltWays extends Origin {
  /** The best first. */
  readonly ways: readonly WayOut[];
}

/** Returns whether an execution that has ended still holds the lock. The lock of a drill then counts as free. */
export async function keepsLock(execution: string): Promise<boolean> {
  // The result of the execution is more important than the advice.
  const lock = await readItem('lock').catch(() => null);
  return lock?.holder === execution && !lock.isDrill;
}

/** Returns the ways out that apply now. */
export async function readHaltWays({ execution, outputs }: Halted): Promise<HaltWays> {
  const { readStatus } = await import('../status/read/readStatus.ts');
  const facts = await readStatus(outputs).catch(() => null);
  if (facts?.lock?.holder === execution && facts.holderEnded) return findHaltWays(facts);
  return { ways: [buildWait('see what the cluster needs now')] };
}

export async function readWayLines(halted: Halted, typed: Typed, withUnlock = true): Promise<readonly string[]> {
  const halt = await readHaltWays(halted);
  const ways = halt.ways.filter((way) => withUnlock || !isUnlock(way));
  return listWayLines(ways, typed, halt);
}

function findHaltWays(facts: StatusFacts): HaltWays {
  const isRedrivable = canRedrive(facts);
  return {
    ways: findWaysOut(facts).map((way) => ({ ...way, isSameAsRedrive: way.isSameAsRedrive === true && isRedrivable })),
    input: facts.halted?.haltedInput ?? {},
  };
}

/** Returns the lines of the ways out of the halt in these facts. */
export function listHaltLines(facts: StatusFacts, typed: Typed): readonly string[] {
  const halt = findHaltWays(facts);
  return listWayLines(halt.ways, typed, halt);
}
