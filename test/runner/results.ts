/** The results of a whole run: a line of JSON for each file that has ended. Git ignores them. */
import { spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

const project = join(import.meta.dirname, '../..');

/** With `TEST_RESULTS`, several checkouts share one file. */
export const resultsFile = resolve(project, process.env.TEST_RESULTS || 'test-output/results.jsonl');

export interface FileResult {
  readonly file: string;
  /** `skipped`: no test has failed, but this machine cannot run some of them. */
  readonly outcome: 'passed' | 'failed' | 'skipped';
  readonly commit: string;
  readonly endedAt: string;
  readonly seconds: number;
}

export function addResult(result: FileResult): void {
  mkdirSync(dirname(resultsFile), { recursive: true });
  // The newline comes first, so that a line which a crash has cut does not spoil the next.
  appendFileSync(resultsFile, `\n${JSON.stringify(result)}`);
}

/** Returns all results, the oldest first. */
export function readResults(): FileResult[] {
  if (!existsSync(resultsFile)) return [];
  return readFileSync(resultsFile, 'utf8')
    .split('\n')
    .filter((line) => line.endsWith('}'))
    .map((line) => JSON.parse(line));
}

/** Returns the newest result of each file. */
export function readLastResults(): ReadonlyMap<string, FileResult> {
  return new Map(readResults().map((result) => [result.file, result]));
}

/** Ends with `-dirty` if the checkout has changes. */
export function readCommit(): string {
  const { stdout } = spawnSync('git', ['describe', '--always', '--dirty', '--exclude=*'], { cwd: project });
  return stdout?.toString().trim() || 'unknown';
}
