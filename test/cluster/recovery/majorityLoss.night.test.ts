/** Two of three instances are lost with their disks. */
import { test } from '@jest/globals';
import { expectRecoveryAfterLoss } from './lostInstances.ts';

test.each(['2.3.8', '3.0.17', '3.4.15', '3.5.36', '3.6.17', '3.7.4'])('etcd %s', (etcd) =>
  expectRecoveryAfterLoss(etcd, 'two of three'),
);
