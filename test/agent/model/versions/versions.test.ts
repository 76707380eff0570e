import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { gatewayPrefix, getMinorFacts, latestPatch } from '#model/versions/minors.ts';
import {
  compareVersions,
  isOlderMinor,
  isSupported,
  minorRange,
  minors,
  parseMinor,
  parseVersion,
  parseVersionAnswer,
  toClusterVersion,
} from '#model/versions/versions.ts';
import { forAll } from '../../../forAll.ts';

const part = fc.nat({ max: 9999 });
const version = fc.tuple(part, part, part).map((parts) => parts.join('.'));
const ladderVersion = fc.tuple(fc.constantFrom(...minors), part).map(([minor, patch]) => `${minor}.${patch}`);

describe('a version', () => {
  test('is parsed into its numbers', () => {
    forAll(part, part, part, (major, minor, patch) => {
      expect(parseVersion(`${major}.${minor}.${patch}`)).toEqual({ major, minor, patch });
    });
  });

  test.each([
    '',
    '3',
    '3.5',
    '3.5.',
    'v3.5.0',
    '3.5.0-rc.1',
    '03.5.0',
    '3.05.0',
    '3.5.0 ',
    '3.5.0.0',
    '3.5.99999',
    '-3.5.0',
  ])('%j is invalid', (text) => {
    expect(parseVersion(text)).toBeNull();
    expect(isSupported(text)).toBe(false);
    expect(parseMinor(text)).toBeNull();
  });

  test('is ordered by its numbers, not by its text', () => {
    expect(compareVersions('3.5.9', '3.5.36')).toBeLessThan(0);
    expect(compareVersions('3.0.0', '2.3.8')).toBeGreaterThan(0);
    expect(() => compareVersions('3.5', '3.5.0')).toThrow(new RangeError("'3.5' is not a version X.Y.Z"));
  });

  test('has a total order', () => {
    forAll(version, version, version, (a, b, c) => {
      expect(Math.sign(compareVersions(a, b))).toBe(-Math.sign(compareVersions(b, a)) || 0);
      expect(compareVersions(a, b) === 0).toBe(a === b);
      if (compareVersions(a, b) <= 0 && compareVersions(b, c) <= 0)
        expect(compareVersions(a, c)).toBeLessThanOrEqual(0);
    });
  });
});

describe('the ladder', () => {
  test('is sorted, and every minor has its latest patch', () => {
    const starts = minors.map((minor) => `${minor}.0`);
    expect([...starts].sort(compareVersions)).toEqual(starts);
    for (const minor of minors) expect(parseMinor(latestPatch(minor))).toBe(minor);
  });

  test('has exactly the supported minors', () => {
    forAll(version, (text) => {
      expect(isSupported(text)).toBe((minors as readonly string[]).includes(text.split('.').slice(0, 2).join('.')));
    });
    forAll(ladderVersion, (text) => {
      expect(isSupported(text)).toBe(true);
      expect(text.startsWith(`${parseMinor(text)}.`)).toBe(true);
    });
    expect(['1.0.0', '2.4.0', '9.0.0'].map(isSupported)).toEqual([false, false, false]);
    expect(() => getMinorFacts('9.0.0')).toThrow(`etcd 9.0.0 is not a version from ${minorRange}`);
  });

  test.each([
    ['2.3.8', null],
    ['3.0.17', '/v3alpha'],
    ['3.1.20', '/v3alpha'],
    ['3.2.32', '/v3alpha'],
    ['3.3.27', '/v3beta'],
    ['3.4.0', '/v3'],
    ['3.7.4', '/v3'],
  ])('the gateway of %s is %s', (text, prefix) => expect(gatewayPrefix(text)).toBe(prefix));
});

describe('the response of /version', () => {
  test.each([
    ['etcd 2.0.13', { server: '2.0.13', cluster: null }],
    ['etcd 2.0.13\n', { server: '2.0.13', cluster: null }],
    ['{"etcdserver":"3.5.36","etcdcluster":"3.5.0"}', { server: '3.5.36', cluster: '3.5.0' }],
    ['{"etcdserver":"2.3.8","etcdcluster":"not_decided"}', { server: '2.3.8', cluster: null }],
    ['{"etcdserver":"2.1.3"}', { server: '2.1.3', cluster: null }],
    [
      '{"etcdserver":"3.7.4","etcdcluster":"3.7.0","storage":"3.7.0"}',
      { server: '3.7.4', cluster: '3.7.0', storage: '3.7.0' },
    ],
    ['etcd unknown', null],
    ['{"releaseVersion":"2.0.5","internalVersion":"2"}', { server: '2.0.5', cluster: null }],
    ['{"releaseVersion":"unknown"}', null],
    ['{"releaseVersion":["2.0.5"]}', null],
    ['{"etcdserver":"3.6.0-rc.1"}', null],
    ['{"etcdserver":["3.5.36"]}', null],
    ['{"etcdserver":"3.6.17","etcdcluster":["3.6.0"],"storage":"unknown"}', { server: '3.6.17', cluster: null }],
    ['{"etcdcluster":"3.5.0"}', null],
    ['{"etcdserver":7}', null],
    ['null', null],
    ['[]', null],
    ['', null],
    ['<html>', null],
  ])('%j', (body, answer) => expect(parseVersionAnswer(body)).toEqual(answer));

  test('is parsed without an exception for any input', () => {
    forAll(fc.oneof(fc.string(), fc.json()), (body) => void parseVersionAnswer(body));
  });
});

test('the cluster version of a release is X.Y.0, and empty for 2.0 and for unknown releases', () =>
  expect(['3.5.36', '2.1.3', '2.0.13', '9.0.0'].map(toClusterVersion)).toEqual(['3.5.0', '2.1.0', '', '']));

test.each([
  ['3.4.45', '3.5.0', true],
  ['3.5.0', '3.4.45', false],
  ['3.5.0', '3.5.36', false],
  ['3.5.0', '9.0.0', false],
  ['', '3.5.0', false],
])('%j is of an older supported minor than %j: %s', (a, b, older) => expect(isOlderMinor(a, b)).toBe(older));
