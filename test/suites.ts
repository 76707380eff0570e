/** A test file's name says which suites run it: docs/internals/contributing.md. */
import { globSync } from 'node:fs';
import { join } from 'node:path';

/** `NAME.KIND.test.ts`; a file without a kind is fast. No suite runs the manual ones. */
export const kinds = ['fast', 'slow', 'release', 'night', 'manual'] as const;
type Kind = (typeof kinds)[number];

const kindsOf = {
  fast: ['fast'],
  usual: ['fast', 'slow'],
  release: ['release'],
  all: ['fast', 'slow', 'release', 'night'],
} satisfies Record<string, readonly Kind[]>;
export type Suite = keyof typeof kindsOf;

export const kindOf = (file: string): string => /\.(\w+)\.test\.ts$/.exec(file)?.[1] ?? 'fast';

/** The long tests in these folders run one at a time: applications need both cores, and hosts a namespace. */
const apart = ['applications', 'host'] as const;
const kindsApart: readonly string[] = ['release', 'night'] satisfies Kind[];

/** @returns paths from the project's folder */
export function filesOf(suite: Suite | (typeof apart)[number]): string[] {
  return globSync('test/**/*.test.ts', { cwd: join(import.meta.dirname, '..') }).filter((file) => {
    const folder = kindsApart.includes(kindOf(file)) && apart.find((name) => file.startsWith(`test/${name}/`));
    if (suite === 'applications' || suite === 'host') return folder === suite;
    return !folder && kindsOf[suite].some((kind) => kind === kindOf(file));
  });
}

/** Whether a file runs in simulated time, so that a busy machine cannot change its result. */
export const isSimulated = (file: string): boolean => file.startsWith('test/simulation/');

/** Whether a file runs the whole product with real etcd, in real time. */
export const hasCluster = (file: string): boolean => /^test\/(cluster|applications)\//.test(file);

/** Files with clusters or simulations leave too much behind to share their process. Others share the modules they load. */
export const needsOwnProcess = (path: string): boolean => /(^|\/)test\/(cluster|simulation|applications)\//.test(path);
