/** The scenarios that gate each change. Long tests run the others. */
import { quickNames, type RecordedName } from './scenarios.ts';

/** Cheap ones in which all state machines succeed, and the migration to a second region. */
export const machineSample: readonly RecordedName[] = [
  ...quickNames,
  'AdoptCluster/2.3',
  'Drill/crash',
  'MultiregionMigration/spread',
  'safety/oldDisk',
  'safety/shorterLog',
];

/** A kind of fault that those lack, and the way back from a second region. */
export const safetySample: readonly RecordedName[] = ['safety/leaderDiffers', 'MultiregionMigration/leave'];

export function leaveOutSamples(names: readonly RecordedName[]): readonly RecordedName[] {
  return names.filter((name) => !machineSample.includes(name) && !safetySample.includes(name));
}
