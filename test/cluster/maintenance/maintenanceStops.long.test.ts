/** A stopped window with real etcd. The simulation runs the other stops (maintenanceStopCases.ts). */
import { test } from '@jest/globals';
import { expectPatchStaysStopped } from './stoppedWindow.ts';

test('after a stop of the upgrade between two members, only an operator repeats the patch', () =>
  expectPatchStaysStopped('RollingUpgrade', 'Pause before the next member'));
