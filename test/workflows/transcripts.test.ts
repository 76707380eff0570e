/**
 * Most transcripts are compared only once a week. This fails at once if a state of theirs was renamed or removed, or if a
 * new one stands between two of them. `npm test -- schedules/operations schedules/safety --update` records them again.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parseSettings } from '../../infra/cdk/settings/settings.ts';
import { commonName } from '../../workflows/states/stateNames.ts';
import { inTwoRegions } from '../infra/cdk/synthesized.ts';
import { type Definition, definitionOf, definitionsWith, machineNames, statesOf, taskOf } from './definitions.ts';

const folder = join(import.meta.dirname, '../simulation/cases/schedules/transcripts');

interface Edges {
  readonly onward: readonly string[];
  readonly afterFailure: readonly string[];
}

/** Returns the states that can follow each state. One inside a Map or a Parallel also has the ways out of that. */
function listEdges({ States }: Definition, outer?: Edges): (readonly [string, Edges])[] {
  return Object.entries(States).flatMap(([name, state]) => {
    const { Next, Default, Choices = [], Catch = [], ItemProcessor, Branches = [] } = state;
    const inner = [...(ItemProcessor ? [ItemProcessor] : []), ...Branches];
    const own = [Next ?? [], Default ?? [], Choices.map((choice) => choice.Next), inner.map(({ StartAt }) => StartAt)];
    const edges = {
      onward: [...own.flat(), ...(outer?.onward ?? [])],
      afterFailure: [...Catch.map((catcher) => catcher.Next), ...(outer?.afterFailure ?? [])],
    };
    return [[name, edges] as const, ...inner.flatMap((one) => listEdges(one, edges))];
  });
}

/** Returns each pair of tasks that a transcript can have one after the other, and each first task after an empty name. */
function listSteps(definition: Definition): readonly string[] {
  const edges = new Map([['', { onward: [definition.StartAt], afterFailure: [] }], ...listEdges(definition)]);
  const tasks = statesOf(definition).flatMap(([name, state]) => (taskOf(state) === undefined ? [] : name));
  return ['', ...tasks].flatMap((from) => {
    // A retry calls the same task again.
    const reached = new Set([from]);
    for (const state of reached) {
      const { onward = [], afterFailure = [] } = edges.get(state) ?? {};
      // A transcript lacks a task that a scenario makes fail before its function runs.
      const isPassed = state === from || !tasks.includes(state);
      for (const next of [...(isPassed ? onward : []), ...afterFailure]) reached.add(next);
    }
    return tasks.filter((to) => reached.has(to)).map((to) => `${commonName(from)} > ${commonName(to)}`);
  });
}

/** Some states exist only in two regions, or only in a clone. */
const variants = [
  definitionOf,
  ...[{}, inTwoRegions, { restoreFrom: { cluster: 'other' } }].map((given) => definitionsWith(parseSettings(given))),
];
const stepsOf = new Map(
  machineNames.map((machine) => [machine as string, new Set(variants.flatMap((define) => listSteps(define(machine))))]),
);

test.each(globSync('*.txt', { cwd: folder }))('the definitions have the states of %s, in its order', (file) => {
  const calls = [...readFileSync(join(folder, file), 'utf8').matchAll(/^ {2}(\w+) "([^"]+)"/gm)];
  const last = new Map<string, string>();
  const impossible = calls.flatMap(([, machine = '', state = '']) => {
    const [from, to] = [last.get(machine) ?? '', commonName(state)];
    last.set(machine, to);
    const isPossible = [from, ''].some((before) => stepsOf.get(machine)?.has(`${before} > ${to}`));
    return isPossible ? [] : `${machine}: ${from} > ${to}`;
  });
  expect(calls.length).toBeGreaterThan(0);
  expect(impossible).toEqual([]);
});
