/** Reads the arguments of test/run.ts. */
import { parseArgs } from 'node:util';
import { wholeNumber } from '../options.ts';
import { filesOf, type Suite } from '../suites.ts';
import { project } from './runJest.ts';
import { splitIntoShards } from './shards.ts';

export const usage = `Usage: npm test -- [PART OF A FILE NAME ...] [OPTION ...]

By default, it runs types, lint, the unit tests, each state machine in the simulation, and the main job.

  --fast                     only types, lint and the quick files
  --slow                     the other slow files. .ci/run runs them after npm test
  --whole                    what has not passed since the previous release, the stalest first. Records the results
  --release                  the long files
  --applications             the files with real applications, such as Kubernetes and Patroni
  --host                     the scenarios that boot instances as containers. It needs root
  --all                      all files but those of --applications and --host

  --shard=N/COUNT            only this part of the files
  --again                    with --whole: also the files that have passed
  --minutes=N                with --whole: starts only files that, by their recorded times, end within N minutes
  -t TEXT                    only the tests with this name
  -u, --update               records outlines and transcripts again

Other options are jest's, written as --name=value. With SKIPS=fail, a skipped test fails the run.
npm run test:left lists what --whole has still to do, and npm run test:night the jobs of a night.`;

export class UsageError extends Error {}

export interface Request {
  readonly suite: Suite;
  /** Regular expressions for files; with the suite `host`, for scenarios. */
  readonly patterns: readonly string[];
  readonly shard: string | undefined;
  /** Infinity without a limit. */
  readonly minutes: number;
  /** Those of `ownFlags` that are given. */
  readonly flags: readonly string[];
  readonly jestOptions: readonly string[];
}

const namedSuites = ['fast', 'slow', 'release', 'all', 'applications', 'host', 'whole'] as const;
const ownFlags: readonly string[] = [...namedSuites, 'help', 'again', 'idle', 'shard', 'minutes'];

/** Options that have a short form, or whose value can follow as a word of its own. */
const options = {
  help: { type: 'boolean', short: 'h' },
  minutes: { type: 'string' },
  shard: { type: 'string' },
  testNamePattern: { type: 'string', short: 't' },
  maxWorkers: { type: 'string', short: 'w' },
  selectProjects: { type: 'string' },
  runInBand: { type: 'boolean', short: 'i' },
  onlyChanged: { type: 'boolean', short: 'o' },
  update: { type: 'boolean', short: 'u' },
} as const;

export function readRequest(args: readonly string[]): Request {
  const { positionals, tokens, values } = parseArgs({ args: [...args], options, strict: false, tokens: true });
  const given = tokens.filter((token) => token.kind === 'option');
  const flags = given.map(({ name }) => name).filter((name) => ownFlags.includes(name));
  const jestOptions = given
    .filter(({ name }) => !ownFlags.includes(name))
    .map(({ name, value }) => `--${name === 'update' ? 'updateSnapshot' : name}${value ? `=${value}` : ''}`);
  const suite = namedSuites.find((name) => flags.includes(name)) ?? 'usual';
  if (flags.includes('minutes') && suite !== 'whole') throw new UsageError('Only npm test -- --whole takes --minutes.');
  const minutes = wholeNumber(values, 'minutes', Number.POSITIVE_INFINITY);
  return { suite, patterns: positionals, minutes, shard: values.shard?.toString(), flags, jestOptions };
}

/** Named files run whichever kind they have, unless the suite is one of a single kind. */
export function chooseFiles({ suite, patterns, shard }: Request): readonly string[] {
  const isNamed = patterns.length > 0 && suite !== 'host';
  const candidates = filesOf(isNamed && ['usual', 'all', 'fast'].includes(suite) ? 'whole' : suite);
  const files = isNamed ? [...new Set(patterns.flatMap((pattern) => findFiles(pattern, candidates)))] : candidates;
  if (shard === undefined) return files;
  const [, index = 0, count = 0] = /^(\d{1,3})\/(\d{1,3})$/.exec(shard)?.map(Number) ?? [];
  if (index < 1 || index > count)
    throw new UsageError(`--shard is ${shard}: it must be N/COUNT, with N from 1 to COUNT, such as 1/4`);
  return splitIntoShards(files, count)[index - 1] ?? [];
}

function findFiles(pattern: string, candidates: readonly string[]): string[] {
  const expression = new RegExp(pattern.replace(`${project}/`, '').replace(/^\.\//, ''), 'i');
  const found = candidates.filter((file) => expression.test(file));
  if (found.length === 0) throw new UsageError(`No test file of this suite has "${pattern}" in its path.`);
  return found;
}
