import { test } from '@jest/globals';
import { expectDownAndBack } from './downAndBack.ts';

const fault = 'the function and all agents are killed';

test(`3 members with TLS go from 3.7 to 3.5 and back, although ${fault} at each state`, () =>
  expectDownAndBack({ size: 3, tls: true, fault }));
