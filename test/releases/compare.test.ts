import { globSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { currentReleases } from '../etcdVersions.ts';
import { expectLabelled } from '../jest/expectations.ts';
import { project, textOf } from '../pages.ts';
import { findNewReleases } from './compare.ts';

const known = latestPatch('3.6');

test('known releases and release candidates are no news', () => {
  expect(findNewReleases(['v3.5.0', `v${known}`, 'v3.6.99-rc.0', 'v3.9.0-alpha.0'])).toEqual({
    patches: [],
    minors: [],
  });
});

test('the highest new patch and each new minor are found', () => {
  expect(findNewReleases(['v3.6.100', 'v3.6.99', 'v3.9.0', 'v3.9.1'])).toEqual({
    patches: [{ known, published: '3.6.100' }],
    minors: ['3.9'],
  });
});

test('no test names a current release, unless it has a fact about that number', () => {
  const withFacts = /recordedPatches|authWarnings|roleBypasses|etcdVersions|earlierReleases|olderSources/;
  // Also with the escapes of a regular expression, and as in the name of an execution.
  const anySpelling = currentReleases.join('|').replaceAll('.', '[._\\\\]+');
  const current = new RegExp(`(?<![0-9.])(${anySpelling})(?![0-9])`);
  const files = globSync('test/**/*.ts', { cwd: project }).filter((file) => !withFacts.test(file));
  expectLabelled(
    files.filter((file) => current.test(textOf(file))),
    "use latestPatch('X.Y') in these files",
  ).toEqual([]);
});
