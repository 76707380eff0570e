/** The verdict for the facts of the status. Pure. */

import type { Problem } from '#model/reports/problems.ts';
import { type Direction, findDirection } from '../../../../tasks/upgrade/decide/direction.ts';
import type { StatusFacts, Warning } from '../facts.ts';
import { awaitsAdoption } from '../problems/adoption.ts';
import { operating } from '../problems/findProblems.ts';
import { warningsOf } from '../warnings/findWarnings.ts';
import { describeService } from './clientService.ts';
import { judgeVerdict, type Verdict } from './verdict.ts';

export function verdictOf(
  facts: StatusFacts,
  problems: readonly Problem[],
  warnings: readonly Warning[] = warningsOf(facts),
): Verdict {
  return judgeVerdict({
    ...describeService(facts),
    problems,
    warnings,
    alarms: facts.alarms?.on,
    operation: operating(facts) ? facts.lock?.purpose : undefined,
    direction: findRunningDirection(facts),
    awaitsAdoption: awaitsAdoption(facts),
  });
}

/** Returns undefined until the holder of the lock has recorded its upgrade: the record is of an earlier one. */
export function findRunningDirection({ lock, upgrade }: StatusFacts): Direction | undefined {
  if (upgrade === null || upgrade.execution !== lock?.holder) return undefined;
  return findDirection({ ...upgrade, kind: upgrade.current?.back && 'rollBack' });
}
