import { expect, test } from '@jest/globals';
import { hasResumed } from '../../../../tasks/executions/decide/redriveRules.ts';
import { partly } from '../../../partly.ts';

test.each([
  ['this redrive', { holder: 'an upgrade', redrives: 2 }, true],
  ['an earlier redrive', { holder: 'an upgrade', redrives: 1 }, false],
  ['the first run', { holder: 'an upgrade' }, false],
  ['another execution', { holder: 'a rotation', redrives: 2 }, false],
])('the second redrive has resumed only with its own lock: that of %s', (_, lock, expected) => {
  expect(hasResumed(partly(lock), 'an upgrade', 2)).toBe(expected);
});
