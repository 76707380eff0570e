/** Which stage of an app may deploy a cluster. Each list has the former stages, and then the present one. */
import { expect, test } from '@jest/globals';
import { whyStageDiffers } from '../../../../tasks/deploy/decide/stageChange.ts';

test.each([
  ['a move into a stage', [''], ['Production']],
  ['a move out of a stage', ['Production'], ['']],
  ['a second stage', ['Production'], ['Staging']],
  ['a second stage with the same properties', ['', 'Production'], ['', 'Staging']],
  ['a second move that omits the first', ['', 'Production'], ['Production', 'Pipeline/Production']],
  ['the removal of formerStages', ['', 'Production'], ['Production']],
  ['formerStages without a move', ['Production'], ['', 'Production']],
])('%s is refused, and the advised list passes', (_what, before, after) => {
  const [, advised] = /formerStages to (\[.*\])/.exec(whyStageDiffers(before, after) ?? '') ?? [];
  expect(advised).toBeDefined();
  expect(whyStageDiffers(before, [...JSON.parse(advised ?? ''), after.at(-1)])).toBeNull();
});
