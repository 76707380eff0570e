import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import * as fc from 'fast-check';
import { stubVariable, unstubVariables } from './environment.ts';
import { forAll, seedProperties } from './forAll.ts';
import { chooseSeeds } from './seeds.ts';

let printed = '';

beforeEach(() => {
  // The workflows set an empty text outside the night.
  for (const name of ['SEEDS', 'NIGHT_SEED']) stubVariable(name, '');
  jest.spyOn(process.stderr, 'write').mockImplementation((text) => {
    printed = String(text);
    return true;
  });
});
afterEach(() => {
  unstubVariables();
  jest.restoreAllMocks();
});

function chooseAt(night: string): readonly number[] {
  stubVariable('NIGHT_SEED', night);
  return chooseSeeds([4, 9], 3);
}

test('each night has other seeds in place of the fixed ones', () => {
  expect(chooseAt('')).toEqual([4, 9]);
  expect(chooseAt('20270101')).toEqual(chooseAt('20270101'));
  expect(new Set([4, 9, ...chooseAt('20270101'), ...chooseAt('20270102')]).size).toBe(2 + 3 + 3);
});

test('the printed command runs the fresh seeds of this file', () => {
  const fresh = chooseAt('18446744073709551615');
  stubVariable('SEEDS', /SEEDS=(\S+) npm test -- test\/seeds\.test\.ts\n/.exec(printed)?.[1]);
  expect(chooseAt('')).toEqual(fresh);
});

test('a property has the same values in each run, and others in each night', () => {
  function drawAt(night: string): readonly number[] {
    const values: number[] = [];
    stubVariable('NIGHT_SEED', night);
    seedProperties();
    forAll(fc.integer(), (value) => values.push(value));
    return values;
  }
  expect(drawAt('')).toEqual(drawAt(''));
  expect(drawAt('1')).toEqual(drawAt('1'));
  expect(drawAt('1')).not.toEqual(drawAt('2'));
});

test.each([
  ['SEEDS', '9-4'],
  ['SEEDS', 'all'],
  ['NIGHT_SEED', '1.5'],
])('%s=%s is refused', (name, value) => {
  stubVariable(name, value);
  expect(() => chooseSeeds([1], 1)).toThrow(`${name} is '${value}'; allowed`);
});
