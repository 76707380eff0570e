/** Finds the release that users update from. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Returns the commit of the newest release before the checkout; undefined without a history. The changelog's first
 * section describes the checkout itself: as _Unreleased_, or with its version while that is being released.
 * @param unnamed commits that users run, but that have no version of their own
 */
export function findPredecessor(checkout: string, unnamed: readonly string[]): string | undefined {
  const git = (...args: string[]) => spawnSync('git', args, { cwd: checkout, encoding: 'utf8' }).stdout.trim();
  const resolve = (name: string) => git('rev-parse', '--verify', '--quiet', `${name}^{commit}`);
  const [, ...versions] = readFileSync(join(checkout, 'CHANGELOG.md'), 'utf8').match(/(?<=^## )\S+/gm) ?? [];
  // A clone can lack the tags.
  const findCommit = (version: string) =>
    resolve(`v${version}`) || git('log', '-1', '--format=%H', `-S## ${version} - `, 'CHANGELOG.md');
  const released = [...versions.map(findCommit), ...unnamed.map(resolve)];
  const [, ...ancestors] = git('rev-list', '--topo-order', 'HEAD').split('\n');
  return ancestors.find((commit) => released.includes(commit));
}
