import { beforeEach, expect, test } from '@jest/globals';
import {
  type Confirmations,
  confirmMs,
  createConfirmations,
  forgottenMs,
} from '../../../../../agent/duties/runtime/view/confirmations.ts';

let nowMs: number;
let confirmations: Confirmations;

beforeEach(() => {
  nowMs = 0;
  confirmations = createConfirmations(() => nowMs);
});

/** @returns whether the claim is confirmed at that time */
function at(ms: number, claimed: boolean): boolean {
  nowMs = ms;
  return confirmations.confirmed('1f', claimed);
}

test('a claim counts once it was repeated after the debounce time', () => {
  expect([at(0, true), at(confirmMs - 1, true), at(confirmMs, true)]).toEqual([false, false, true]);
});

test('a contradiction restarts the debounce time', () => {
  expect([at(0, true), at(confirmMs - 1, false), at(confirmMs, true), at(2 * confirmMs, true)]).toEqual([
    false,
    false,
    false,
    true,
  ]);
});

test('two claims far apart, without a check between them, confirm nothing', () => {
  expect([at(0, true), at(forgottenMs + 1, true), at(forgottenMs + 1 + confirmMs, true)]).toEqual([false, false, true]);
});

test('two claims 30 s apart still confirm each other', () => {
  expect([at(0, true), at(30_000, true)]).toEqual([false, true]);
});
