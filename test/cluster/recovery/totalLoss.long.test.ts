/** All instances and disks of a serving cluster are lost at once. */
import { test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { expectRecoveryAfterLoss } from './lostInstances.ts';

test.each([
  ['2.3.8', 'under load'],
  ['3.0.17', 'under load'],
  ['3.4.15', 'after the loss of the leader'],
  [latestPatch('3.5'), 'during a rotation'],
  [latestPatch('3.5'), 'during a backup'],
  [latestPatch('3.6'), 'during an upgrade'],
])('etcd %s, %s', expectRecoveryAfterLoss);
