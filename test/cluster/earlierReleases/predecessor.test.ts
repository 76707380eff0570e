import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { newFolder } from '../../folders.ts';
import { findPredecessor } from './predecessor.ts';

test('at each step of releasing, the predecessor is the last release before the checkout', () => {
  const folder = newFolder();
  const env = { ...process.env, GIT_CONFIG_GLOBAL: '/dev/null' };
  const git = (...args: string[]) => execFileSync('git', args, { cwd: folder, env, encoding: 'utf8' }).trim();
  function commitChangelog(...headings: string[]) {
    writeFileSync(join(folder, 'CHANGELOG.md'), headings.map((heading) => `## ${heading}\n`).join('\n'));
    git('add', '.');
    git('-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '--allow-empty', '-m', 'Change');
    return git('rev-parse', 'HEAD');
  }
  const [one, two, three] = ['1.0.0 - 2026-01-01', '1.1.0 - 2026-02-01', '1.2.0 - 2026-03-01'];
  git('init', '--quiet');

  const first = commitChangelog(one);
  expect(findPredecessor(folder, [])).toBeUndefined();
  const unnamed = commitChangelog('Unreleased', one);
  expect(findPredecessor(folder, [])).toBe(first);

  const renamed = commitChangelog(two, one);
  expect(findPredecessor(folder, [])).toBe(first);
  expect(findPredecessor(folder, [unnamed])).toBe(unnamed);
  const lastFix = commitChangelog(two, one);
  expect(findPredecessor(folder, [])).toBe(first);

  commitChangelog('Unreleased', two, one);
  expect(findPredecessor(folder, [unnamed])).toBe(renamed);
  git('tag', 'v1.1.0', lastFix);
  expect(findPredecessor(folder, [unnamed])).toBe(lastFix);

  git('tag', 'v1.2.0', commitChangelog('Unreleased', three, two, one));
  expect(findPredecessor(folder, [unnamed])).toBe(lastFix);
});
