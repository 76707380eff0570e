/** Plans the jobs of a night. Its date alone decides them, so that a failed job can be repeated. */
import { hash } from 'node:crypto';
import { filesOf, takesSeeds } from '../suites.ts';
import { estimateSeconds, planShards, sumSeconds } from './shards.ts';

export interface Job {
  /** `fixed` has the fixed seeds, and `seeds` has new ones. */
  readonly kind: 'fixed' | 'seeds';
  readonly work: readonly string[];
  /** For `NIGHT_SEED`; empty for `fixed`. */
  readonly seed: string;
}

const nightsOfRotation = 7;
const dayMs = 86_400_000;

/** Estimates. The first job builds etcd if the cache lacks it, and each later one installs packages and programs. */
const firstJobSeconds = 25 * 60;
const setUpSeconds = 4 * 60;
const reportSeconds = 60;

/** @param date YYYY-MM-DD */
export function planNight(date: string): readonly Job[] {
  const night = Date.parse(date) / dayMs;
  const seed = date.replaceAll('-', '');
  const files = filesOf('whole');
  const seeded = planShards(files.filter(takesSeeds)).map((work): Job => ({ kind: 'seeds', work, seed }));
  return [...planFixedJobs(files, night % nightsOfRotation), ...seeded];
}

/** Cuts a fixed order of the files into parts of the same time. So a new or slower file moves only few to another night. */
function planFixedJobs(files: readonly string[], weekday: number): readonly Job[] {
  const nightSeconds = sumSeconds(files) / nightsOfRotation;
  let endSeconds = 0;
  const due = files
    .map((file) => ({ file, place: hash('sha256', file), seconds: estimateSeconds(file) }))
    .sort((a, b) => a.place.localeCompare(b.place))
    .filter(({ seconds }) => {
      endSeconds += seconds;
      return Math.floor((endSeconds - seconds / 2) / nightSeconds) === weekday;
    });
  return planShards(due.map(({ file }) => file)).map((work) => ({ kind: 'fixed', work, seed: '' }));
}

/** Returns what the workflow takes, with its first job and its report. */
export function measureNight(jobs: readonly Job[]): { readonly jobs: number; readonly hours: number } {
  const testSeconds = sumSeconds(jobs.flatMap(({ work }) => work));
  const seconds = firstJobSeconds + jobs.length * setUpSeconds + testSeconds + reportSeconds;
  return { jobs: jobs.length + 2, hours: seconds / 3_600 };
}

/** Returns the command that runs one file of a job again. */
export function formatRepetition(file: string, seed: string): string {
  return `${seed && `NIGHT_SEED=${seed} `}npm test -- --all ${file}`;
}
