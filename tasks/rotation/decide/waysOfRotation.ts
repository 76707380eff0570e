/** The ways out of a halted RotateInstances. Pure. */

import type { WayOut } from '#model/reports/wayOut.ts';
import { buildUnlock, type HaltFacts, omitFields } from '../../advice/decide/wayOut.ts';
import { isOwnStep } from '../../executions/decide/executionNames.ts';

export function listWaysOfRotation(facts: HaltFacts): readonly WayOut[] {
  return [buildResumption(facts), buildUnlock('keep the remaining instances and release the lock')];
}

function buildResumption({ lock: { holder = '' }, haltedInput }: HaltFacts): WayOut {
  if (isOwnStep(holder)) return { kind: 'resume', machine: 'Maintenance', input: {}, goal: 'continue the maintenance' };
  const machine = 'RotateInstances';
  if (haltedInput === undefined) {
    const goal = 'plan a new rotation, because the input of the halted one is unknown';
    return { kind: 'resume', machine, input: { reason: 'after a halt', dryRun: true }, goal };
  }
  // As in a redrive, the time of the first start does not bind the operator.
  const input = omitFields(haltedInput, 'until');
  return { kind: 'resume', machine, input, goal: 'replace the remaining instances', isSameAsRedrive: true };
}
