/** Two of three instances are lost with their disks. */
import { test } from '@jest/globals';
import { expectRecoveryAfterLoss } from './lostInstances.ts';

test.each(['2.3.8', '3.0.17', '3.4.15', '3.5.37', '3.6.18', '3.7.5'])('etcd %s', (etcd) =>
  expectRecoveryAfterLoss(etcd, 'two of three'),
);
