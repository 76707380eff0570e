/** The order in which jest starts the test files. */
import { statSync } from 'node:fs';
import Sequencer from '@jest/test-sequencer';
import { needsOwnProcess } from '../suites.ts';

/** The package's types describe its CommonJS form, in which the class is the property `default`. */
export const DefaultSequencer = Sequencer as unknown as typeof Sequencer.default;
export type Tests = Parameters<Sequencer.default['sort']>[0];

/** These files take minutes, and would end long after the others if they began late. */
const longest = [
  /schedules\/(eachState|safety|shortSafety|operations|seeds)\./,
  /applications\/faults\./,
  /applications\/operations\./,
  /cluster\/\w+\/(upgrade|package|permissions)\.release/,
  /cluster\/\w+\/(recovery|adopt|start)\.slow/,
];

/** Files with a process of their own come before all others, so that each of them begins in a new worker. */
function rankFile(path: string): number {
  const rank = longest.findIndex((pattern) => pattern.test(path));
  if (rank >= 0) return rank;
  return longest.length + (needsOwnProcess(path) ? 0 : 1);
}

export default class LongestFirst extends DefaultSequencer {
  override sort(tests: Tests): Tests {
    return tests.toSorted(
      (a, b) => rankFile(a.path) - rankFile(b.path) || statSync(b.path).size - statSync(a.path).size,
    );
  }
}
