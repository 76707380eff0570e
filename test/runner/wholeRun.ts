/** A run of all files takes many hours. It keeps each file's result, so that it can stop and continue. */
import { findPreviousRelease, git } from '../cluster/support/olderSources.ts';
import { isSimulated, kindOf } from '../suites.ts';
import { type Count, formatCount, say, sumCounts } from './count.ts';
import { installCheckers, prepareFor } from './prepare.ts';
import { type Request, UsageError } from './request.ts';
import { compactResults, compareByAge, type FileRun, readResults } from './results.ts';
import { runInParts } from './runFiles.ts';
import { isInterrupted } from './runJest.ts';
import { describeWork, estimateSeconds, takeShard } from './shards.ts';

const reporters = ['default', './test/jest/failureReporter.ts', './test/runner/resultReporter.ts'];

const isQuick = (file: string): boolean => kindOf(file) === 'quick';

export async function continueWholeRun(
  files: readonly string[],
  { flags, jestOptions, minutes }: Pick<Request, 'flags' | 'jestOptions' | 'minutes'>,
): Promise<Count> {
  if (jestOptions.some((option) => option.startsWith('--testNamePattern')))
    throw new UsageError('--whole keeps the results of whole files. For single tests, use npm test -- --all.');
  let left = sortStalestFirst(flags.includes('again') ? files : listLeft(files));
  await prepareFor(left);
  if (left.some((file) => !isQuick(file) && !isSimulated(file))) await installCheckers();
  const options = [...jestOptions, ...reporters.map((reporter) => `--reporters=${reporter}`)];
  const counts: Count[] = [];
  while (!isInterrupted()) {
    const shard = takeShard(left, minutes * 60 - process.uptime());
    if (shard.length === 0) break;
    left = left.filter((file) => !shard.includes(file));
    say(`Next: ${describeWork(shard)}. Afterwards: ${describeWork(left)}.`);
    const count = await runInParts(shard, options).finally(compactResults);
    say(`These files have ended with ${formatCount(count)}`);
    counts.push(count);
  }
  say(describeProgress(files.filter((file) => !isQuick(file))));
  return sumCounts(counts);
}

/** Quick files come last, since each change runs them. Of files without a run, the shortest come first. */
function sortStalestFirst(files: readonly string[]): string[] {
  const results = readResults();
  return files.toSorted(
    (a, b) =>
      Number(isQuick(a)) - Number(isQuick(b)) ||
      compareByAge(results.get(a), results.get(b)) ||
      estimateSeconds(a) - estimateSeconds(b),
  );
}

/** Returns the files whose last run is not a pass that is newer than the previous release. */
export function listLeft(files: readonly string[]): string[] {
  const results = readResults();
  const isNew = createReleaseCheck();
  return files.filter((file) => {
    const last = results.get(file)?.last;
    return last?.outcome !== 'passed' || !isNew(last);
  });
}

/** Returns a function that says whether a run is newer than the previous release. None is if Git lacks that release. */
function createReleaseCheck(): (run: FileRun) => boolean {
  const release = findPreviousRelease();
  if (release === undefined) return () => false;
  const released = git('rev-list', release).split('\n');
  // The time decides for a commit that a rebase has replaced.
  const releasedAtMs = Date.parse(git('log', '-1', '--format=%cI', release));
  return ({ commit, endedAt }) =>
    Date.parse(endedAt) > releasedAtMs && !released.some((hash) => hash.startsWith(commit.replace('-dirty', '')));
}

export function describeProgress(files: readonly string[]): string {
  const left = listLeft(files);
  const release = findPreviousRelease()?.slice(0, 8) ?? "not in this clone's history";
  return [
    `${files.length - left.length} of ${files.length} slow and long files have passed since the previous release (${release}).`,
    left.length > 0 ? `Left: ${describeWork(left)}. Continue with npm test -- --whole.` : 'Nothing is left.',
  ].join('\n');
}
