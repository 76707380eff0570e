/** Which test files jest starts, and in which order. */
import { relative } from 'node:path';
import Sequencer, { type ShardOptions, type TestSequencerOptions } from '@jest/test-sequencer';
import { estimateSeconds, splitIntoShards } from '../runner/shards.ts';
import { needsOwnProcess } from '../suites.ts';

/** The package's types describe its CommonJS form, in which the class is the property `default`. */
export const DefaultSequencer = Sequencer as unknown as typeof Sequencer.default;
export type Tests = Parameters<Sequencer.default['sort']>[0];

const fileOf = ({ context, path }: Tests[number]): string => relative(context.config.rootDir, path);

export default class LongestFirst extends DefaultSequencer {
  readonly #isChosen: (test: Tests[number]) => boolean;

  /** jest has no default project, and would otherwise run for many hours after a bare `jest` or a change of a file. */
  constructor(options: TestSequencerOptions) {
    super(options);
    const { testPathPatterns, findRelatedTests, filter } = options.globalConfig;
    const namesFiles = Boolean(filter) || (testPathPatterns.isSet() && !findRelatedTests);
    const namesProjects = process.argv.some((word) => /^--(select|ignore)-?projects/i.test(word));
    this.#isChosen = ({ context }) => namesFiles || namesProjects || context.config.displayName?.name === 'unit';
  }

  /** jest's own shards have the same number of files, whose times differ by a factor of thousands. */
  override shard(tests: Tests, { shardIndex, shardCount }: ShardOptions): Tests {
    const files = new Set(splitIntoShards(tests.filter(this.#isChosen).map(fileOf), shardCount)[shardIndex - 1]);
    return tests.filter((test) => files.has(fileOf(test)));
  }

  /** Files with a process of their own come before all others, so that each of them begins in a new worker. */
  override sort(tests: Tests): Tests {
    return tests
      .filter(this.#isChosen)
      .sort(
        (a, b) =>
          Number(needsOwnProcess(b.path)) - Number(needsOwnProcess(a.path)) ||
          estimateSeconds(fileOf(b)) - estimateSeconds(fileOf(a)) ||
          a.path.localeCompare(b.path),
      );
  }
}
