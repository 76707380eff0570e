/**
 * A test file has a project, which says what it needs, and a kind, which says how often it runs:
 * docs/internals/contributing.md. Files are paths from the project's folder.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * `NAME.KIND.test.ts`; a file without a kind is quick.
 *
 *     quick   in `npm test`
 *     slow    in .ci/run, apart from its tests with `testInAll`
 *     long    only in a whole run or a night, or by its name
 */
export const kinds = ['quick', 'slow', 'long'] as const;

export const kindOf = (file: string): string => /\.(\w+)\.test\.ts$/.exec(file)?.[1] ?? 'quick';

export const runsForEachChange = (file: string): boolean => kindOf(file) !== 'long';

/** Whether `NIGHT_SEED` gives a file other cases. */
export const takesSeeds = (file: string): boolean =>
  /^import .*(\/seeds\.ts|\/forAll\.ts|'fast-check)';$/m.test(
    readFileSync(join(import.meta.dirname, '..', file), 'utf8'),
  );

/** Whether a file runs in simulated time, so that a busy machine cannot change its result. */
export const isSimulated = (file: string): boolean => /^test\/simulation\/(?!etcd\/conformance\/)/.test(file);

/** Whether a file runs the whole product with real etcd, in real time. */
export const hasCluster = (file: string): boolean => kindOf(file) !== 'quick' && file.startsWith('test/cluster/');

/** These need both cores. */
export const hasApplications = (file: string): boolean =>
  kindOf(file) !== 'quick' && file.startsWith('test/applications/');

/** These need root, and namespaces of their own. */
export const hasHosts = (file: string): boolean => kindOf(file) !== 'quick' && file.startsWith('test/host/');

/** Files with clusters or simulations leave too much behind to share their process. Others share the modules they load. */
export const needsOwnProcess = (path: string): boolean => /(^|\/)test\/(cluster|simulation|applications)\//.test(path);

/** The slow files of `npm test`. They need no root, no system package, and only the `mainReleases` of etcd. */
export const mainFiles: readonly string[] = [
  'test/cluster/mainJob.slow.test.ts',
  'test/simulation/cases/schedules/machines.slow.test.ts',
  'test/tasks/recovery/seeded/newestRelease.slow.test.ts',
];

const suites = {
  fast: (file) => kindOf(file) === 'quick',
  usual: (file) => kindOf(file) === 'quick' || mainFiles.includes(file),
  slow: (file) => kindOf(file) === 'slow' && !mainFiles.includes(file),
  release: (file) => kindOf(file) === 'long',
  all: (file) => !hasApplications(file) && !hasHosts(file),
  applications: hasApplications,
  host: hasHosts,
  recorded: (file) => kindOf(file) !== 'quick',
  whole: () => true,
} satisfies Record<string, (file: string) => boolean>;
export type Suite = keyof typeof suites;

export function filesOf(suite: Suite): string[] {
  return globSync('test/**/*.test.ts', { cwd: join(import.meta.dirname, '..') })
    .filter(suites[suite])
    .sort();
}
