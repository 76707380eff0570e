import { test } from '@jest/globals';
import { expectAdoptedWithoutLoss } from './underLoad.ts';

test('3 members of etcd 3.0 are adopted without a lost write', () => expectAdoptedWithoutLoss(3, '3.0.17'));
