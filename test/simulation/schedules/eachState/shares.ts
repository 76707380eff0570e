/**
 * Divides every fault at every state among the test files of this folder, since a shard takes whole files. If they
 * become too long, copy one under the next number. `npm run simulate -- --each-state` runs the same schedules.
 */
import { globSync } from 'node:fs';
import { type FaultName, faultNames, faultsOf } from '../faults.ts';
import { operationNames } from '../scenarios.ts';
import { atEachState, type Schedule } from '../schedule.ts';

export const shareFiles: readonly string[] = globSync('share*.night.test.ts', { cwd: import.meta.dirname }).sort();

function listSchedules(fault: FaultName): readonly Schedule[] {
  const scenarios = operationNames.filter((scenario) => faultsOf(scenario).includes(fault));
  return scenarios.map((scenario) => atEachState(scenario, fault));
}

/** This fault can occur at any state, so that its schedules show which states the scenarios enter. */
const universalFault: FaultName = 'lambdaDiesBefore';
export const schedulesOfAllStates = listSchedules(universalFault);

/** Returns the schedules of a file. The files take turns, so that none gets many of the faults that last minutes. */
export function shareOf(file: string): readonly Schedule[] {
  const schedules = faultNames.filter((fault) => fault !== universalFault).flatMap(listSchedules);
  return schedules.filter((_, index) => shareFiles[index % shareFiles.length] === file);
}
