import { test } from '@jest/globals';
import { expectDownAndBack } from './downAndBack.ts';

const fault = 'the execution is stopped';

test(`5 members without TLS go from 3.7 to 3.5 and back, although ${fault} at each state`, () =>
  expectDownAndBack({ size: 5, tls: false, fault }));
