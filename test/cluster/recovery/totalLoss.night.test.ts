/** All instances and disks of a serving cluster are lost at once. */
import { test } from '@jest/globals';
import { expectRecoveryAfterLoss } from './lostInstances.ts';

test.each([
  ['2.3.8', 'under load'],
  ['3.0.17', 'under load'],
  ['3.4.15', 'after the loss of the leader'],
  ['3.5.37', 'during a rotation'],
  ['3.5.37', 'during a backup'],
  ['3.6.18', 'during an upgrade'],
  ['3.7.5', 'under load'],
])('etcd %s, %s', expectRecoveryAfterLoss);
