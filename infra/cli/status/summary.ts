/** The verdict for the facts of the status. Pure. */

import type { Problem } from '#model/reports/problems.ts';
import { awaitsAdoption } from './adoption.ts';
import type { StatusFacts, Warning } from './facts.ts';
import { operating } from './problems.ts';
import { describeService } from './service.ts';
import { judgeVerdict, type Verdict } from './verdict.ts';
import { warningsOf } from './warnings.ts';

export function verdictOf(
  facts: StatusFacts,
  problems: readonly Problem[],
  warnings: readonly Warning[] = warningsOf(facts),
): Verdict {
  return judgeVerdict({
    ...describeService(facts),
    problems,
    warnings,
    operation: operating(facts) ? facts.lock?.purpose : undefined,
    awaitsAdoption: awaitsAdoption(facts),
  });
}
