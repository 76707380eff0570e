import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { findNewReleases, replaceRelease } from './compare.ts';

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

test('only that release is replaced, and not where a fact is about it', () => {
  const patch = { known: '3.6.1', published: '3.6.2' };
  const text = "'3.6.1', 3.6.10, 13.6.1, 10.3.6.1 and v3.6.1.";
  expect(replaceRelease('cdk.json', text, patch)).toBe("'3.6.2', 3.6.10, 13.6.1, 10.3.6.1 and v3.6.2.");
  for (const file of ['agent/model/versions/roleBypasses.ts', 'agent/model/versions/releases.ts', 'CHANGELOG.md'])
    expect(replaceRelease(file, text, patch)).toBe(text);
});
