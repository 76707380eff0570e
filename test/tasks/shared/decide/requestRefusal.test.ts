import { expect, test } from 'vitest';
import { pauseSeconds } from '../../../../tasks/shared/decide/requestRefusal.ts';

test('a pause is a whole number of seconds from 0 to one day', () => {
  const values = [undefined, -1, 0, 0.5, '1', 86_400, 86_401];
  expect(values.filter((value) => pauseSeconds(value, {}) === null)).toEqual([undefined, 0, 86_400]);
});
