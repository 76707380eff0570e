import { expect, test } from '@jest/globals';
import { createStateLines } from '../../../infra/cli/operations/stateLines.ts';
import { stateNames } from '../../../workflows/states/stateNames.ts';

function lineFor(input: object, isTerminal: boolean, name: string = stateNames.addInstance): string {
  let said = '';
  const screen = { isTerminal, say: (text: string) => (said += text), show() {}, end() {} };
  const stateEnteredEventDetails = { name, input: JSON.stringify(input) };
  const event = { id: 1, type: 'TaskStateEntered', timestamp: new Date(0), stateEnteredEventDetails } as const;
  createStateLines(screen, 0, false).see(event, false);
  return said.trim();
}

test('a terminal shows which instance a rotation replaces, and how many are left', () => {
  const input = { next: { old: 'i-1', remaining: 2 } };
  expect(lineFor(input, true)).toMatch(/i-1 \(2 left/);
  expect([lineFor(input, false), lineFor({ move: {} }, true)]).toEqual(Array(2).fill('0:00  Add an instance'));
});

test.each([true, false])(
  'the region that is added is named, because it can be the third (terminal: %s)',
  (isTerminal) =>
    expect(lineFor({ plan: { second: 'eu-west-3' } }, isTerminal, 'Enable the second region')).toBe(
      '0:00  Enable the region eu-west-3',
    ),
);
