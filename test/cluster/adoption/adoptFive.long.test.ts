import { test } from '@jest/globals';
import { expectAdoptedWithoutLoss } from './underLoad.ts';

// Without and with learners. adoptThree and adoptFaults have releases between them.
test.each(['2.3.8', '3.4.15'])('5 members of etcd %s are adopted without a lost write', (etcd) =>
  expectAdoptedWithoutLoss(5, etcd),
);
