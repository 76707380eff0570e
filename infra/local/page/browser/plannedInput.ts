/** Keeps a start at the state of its plan: "10m ago" would mean a later state by then. Pure. */
import { isRelativeTime } from '../../../../tasks/input/timeReaders.ts';
import { keysInput } from '../../../../tasks/recovery/decide/keysRequest.ts';
import { parseFields, shortName } from '../titles.ts';
import type { Input } from './startFields.tsx';

/** Returns the input for the dry run, and for the start after it. */
export function inputToPlan(machine: string, input: Input, nowMs: number): Input {
  if (shortName(machine) !== 'RestoreKeys' || keysInput.refusal(input, nowMs) !== null) return input;
  return { ...input, ...keysInput.normalize(input, nowMs) };
}

/**
 * RecoverCluster plans with the time as typed, because it refuses a relative time after a halt.
 * @param plan the output of the dry run
 */
export function inputToStart(machine: string, planned: Input, plan: string | null): Input {
  if (shortName(machine) !== 'RecoverCluster' || !isRelativeTime(planned.to)) return planned;
  return { ...planned, to: parseFields(plan ?? '{}').to ?? planned.to };
}
