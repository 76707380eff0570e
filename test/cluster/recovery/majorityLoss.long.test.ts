/** Two of three instances are lost with their disks. */
import { test } from '@jest/globals';
import { newest } from '../../etcdVersions.ts';
import { expectRecoveryAfterLoss } from './lostInstances.ts';

test.each(['2.3.8', '3.0.17', '3.4.15', newest])('etcd %s', (etcd) => expectRecoveryAfterLoss(etcd, 'two of three'));
