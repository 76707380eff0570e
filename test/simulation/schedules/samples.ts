/** The scenarios that gate each change. The tests of a release run the others. */
import { quickNames, type RecordedName } from './scenarios.ts';

/** The cheapest ones in which all state machines succeed. */
export const machineSample: readonly RecordedName[] = [
  ...quickNames,
  'AdoptCluster/2.3',
  'Drill/crash',
  'MultiregionMigration/leave',
  'safety/oldDisk',
  'safety/shorterLog',
];

/** A kind of fault that those lack. */
export const safetySample: readonly RecordedName[] = ['safety/leaderDiffers'];

export function leaveOutSamples(names: readonly RecordedName[]): readonly RecordedName[] {
  return names.filter((name) => !machineSample.includes(name) && !safetySample.includes(name));
}
