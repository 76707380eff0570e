/**
 * Compares each state machine with its outline in `outlines`, so that no retry, timeout or transition changes
 * unnoticed. After an intended change, `npm test -- test/workflows --update` writes the files again.
 */
import { join } from 'node:path';
import { test } from '@jest/globals';
import { expectRecorded } from '../jest/expectations.ts';
import { maskLatestPatches } from '../recordedPatches.ts';
import { definitionOf, inputOf, machineNames, type Retrier, type State, statesOf, taskOf } from './definitions.ts';

const plain = (value: unknown) => JSON.stringify(value).replaceAll('"', '').replaceAll(',', ', ');

/** @param retriers gets those of the state, which then has their numbers */
function linesOf(name: string, state: State, retriers: string[]): readonly string[] {
  const { Type, Resource, Parameters, Retry = [], Catch = [], ItemProcessor, Branches, ...rest } = state;
  const numberOf = (retrier: Retrier) => retriers.indexOf(plain(retrier)) + 1 || retriers.push(plain(retrier));
  const task = taskOf(state);
  const details = [
    ...(Parameters ? [task ? `${task} ${plain(inputOf(state))}` : plain(Parameters)] : []),
    ...(Object.keys(rest).length > 0 ? [plain(rest)] : []),
    ...(Retry.length > 0 ? [`retry ${Retry.map(numberOf).join(', ')}`] : []),
    ...Catch.map((catcher) => `catch ${plain(catcher)}`),
  ];
  return [`${Type}: ${name}`, ...details.map((line) => `  ${line}`)];
}

test.each(machineNames)('%s has its outline', async (machine) => {
  const definition = definitionOf(machine);
  const retriers: string[] = [];
  const states = statesOf(definition).flatMap(([name, state]) => linesOf(name, state, retriers));
  const policies = retriers.map((retrier, index) => `retry ${index + 1}: ${retrier}`);
  const outline = [`timeout: ${definition.TimeoutSeconds} s`, ...policies, '', ...states, ''].join('\n');
  expectRecorded(maskLatestPatches(outline), join(import.meta.dirname, 'outlines', `${machine}.txt`));
});
