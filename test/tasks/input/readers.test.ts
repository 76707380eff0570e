/** Values as people type them, and the right result for each. */

import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import * as v from 'valibot';
import { whyKnownBad } from '#model/versions/hops.ts';
import { minors, parseMinor } from '#model/versions/versions.ts';
import {
  boolean,
  choice,
  domainName,
  findNearest,
  list,
  readOption,
  region,
  whole,
  zoneId,
} from '../../../tasks/input/readers.ts';
import { duration, time } from '../../../tasks/input/timeReaders.ts';
import { release, wantedVersion } from '../../../tasks/input/versionReaders.ts';
import { forAll } from '../../forAll.ts';

const at = '2026-12-17T14:02:10.000Z';
const readers = {
  whole: whole(0, 100),
  boolean,
  members: choice([1, 3, 5]),
  action: choice(['resume', 'rollBack']),
  region,
  domainName,
  zoneId,
  regions: list(region, 'a list of regions'),
  seconds: duration(0, 86_400),
  hours: duration(0, 100, 'h'),
  time: time(Date.parse(at) + 600_000),
  fixedTime: time(),
  wantedVersion,
} satisfies Record<string, v.GenericSchema>;
type Reader = keyof typeof readers;

test.each<[Reader, result: unknown, typed: unknown[]]>([
  ['whole', 3, [3, '3', ' 3\n', '03']],
  ['boolean', true, [true, 'true', ' True ']],
  ['boolean', false, [false, 'false', 'FALSE']],
  ['members', 3, [3, '3', ' 3']],
  ['action', 'rollBack', ['rollBack', 'rollback', 'roll-back', 'ROLL_BACK', ' roll back ']],
  ['region', 'eu-west-1', [' eu-west-1\t']],
  ['domainName', 'etcd.internal', ['etcd.internal.', 'Etcd.Internal']],
  ['zoneId', 'Z0123', ['Z0123', '/hostedzone/Z0123']],
  ['regions', ['eu-west-1'], ['eu-west-1', [' eu-west-1']]],
  ['seconds', 5_400, [5_400, '5400', '5400s', '90m', '90 min', '1h30m', '1h 30m', '1.5 hours']],
  ['seconds', 3_960, ['1.1h']],
  ['hours', 48, [48, '48', '2d', '2 days']],
  ['wantedVersion', '3.6.17', ['3.6.17', 'v3.6.17', ' V3.6.17 ']],
  ['wantedVersion', '3.6', ['3.6', 'v3.6', '3.6.x']],
  ['wantedVersion', 'latest', ['latest', 'Latest']],
  ['time', at, ['10m ago', ' 10 minutes  ago', '600s ago', '9m 60s AGO']],
  ['time', '2026-12-17T14:02:00.000Z', ['2026-12-17T14:02Z', '2026-12-17 14:02 utc']],
  ['time', '2026-12-17T14:02:10.123Z', ['2026-12-17T14:02:10.123456+00:00', '2026-12-17T14:02:10,123456789+0000']],
  ['time', '2026-12-18T00:00:00.000Z', ['2026-12-17T24:00:00Z', 'Dec 18, 2026, 12:00:00 AM UTC']],
  ['time', '2028-02-29T12:00:00.000Z', ['2028-02-29T12:00:00Z', '29 Feb 2028 12:00 PM GMT']],
  [
    'fixedTime',
    at,
    [
      '2026-12-17T14:02:10Z',
      '2026-12-17T15:02:10+01:00',
      '2026-12-17 19:32:10+0530',
      '2026-12-17 06:02:10 -08',
      '2026/12/17 14:02:10 UTC',
      '2026-12-17 15:02:10 +0100 CET',
      'Thu Dec 17 14:02:10 UTC 2026',
      'Thu Dec 17 02:02:10 PM UTC 2026',
      'Thu 17 Dec 17:02:10 +03 2026',
      'Thu, 17 Dec 2026 15:02:10 +0100',
      'Thursday 17 December, 2026 14:02:10 UTC',
      'December 17, 2026, 15:02:10 (UTC+01:00)',
    ],
  ],
])('%s reads %j', (reader, result, typed) => {
  expect(typed.map((value) => v.safeParse(readers[reader], value).output)).toEqual(typed.map(() => result));
});

test.each<[Reader, hint: string, typed: unknown[]]>([
  ['whole', 'from 0 to 100', ['', ' ', '1e1', '0x10', '3.5', 3.5, -1, '-1', 101, '1,0', true, null, [3]]],
  ['boolean', 'Did you mean true?', ['yes', 1, 'on']],
  ['boolean', 'Did you mean false?', ['no', 0]],
  ['boolean', 'true or false', ['', null, [true], {}]],
  ['members', '1, 3 or 5', [2, '-3', '3.0', [3]]],
  ['action', 'Did you mean "resume"?', ['resum', 'rezume']],
  ['region', 'Did you mean "eu-west-1"?', ['EU-WEST-1', 'eu_west_1', 'eu-west-1a']],
  ['domainName', 'a domain name', ['etcd.internal..', '.', 'a b.internal']],
  ['regions', 'a list of regions', ['', 7, null]],
  ['seconds', 'It counts seconds', ['', 'soon', '5M', '1h30', '1:30', '-5s', '1,5h', '1 month']],
  ['seconds', 'That is 172800 seconds', ['2d']],
  ['hours', 'That is 1.5 hours', ['90m']],
  ['wantedVersion', 'Write it in quotes', [JSON.parse('3.10'), 3.6, 3]],
  ['wantedVersion', 'Did you mean "3.6.17"?', ['etcd-v3.6.17', '3.6.17-rc.1', '3,6,17', '3.06.17', '3.6.17.']],
  ['wantedVersion', 'of a minor from', ['3.10', '3', '4.0.0', '', 'vlatest', '3.6.17.x', null]],
  ['time', 'the month ends with 2026-11-30', ['2026-11-31T10:00:00Z', '31 Nov 2026 10:00 UTC']],
  ['time', 'the month ends with 2026-02-28', ['2026-02-29T10:00:00Z']],
  ['time', 'It has no zone. Write "2026-12-17T14:02:10Z" for UTC', ['2026-12-17T14:02:10', '2026-12-17 14:02:10']],
  ['time', 'neither UTC nor an offset', ['Thu Dec 17 14:02:10 CST 2026', '2026-12-17T14:02:10+25:00']],
  ['time', 'Did you mean "2026-12-17T00:00:00Z"?', ['2026-12-17']],
  ['time', 'time of day does not exist', ['2026-12-17T25:00:00Z', '2026-12-17T14:60:00Z']],
  ['time', 'at most 12', ['2026-12-17 14:02 AM UTC']],
  ['time', 'another weekday', ['Fri Dec 17 14:02:10 UTC 2026']],
  ['time', `Did you mean "${at}"?`, [Date.parse(at) / 1_000, String(Date.parse(at))]],
  ['time', 'Did you mean "10m ago"?', ['10m', '-10m', '-10m ago']],
  ['time', 'a time with its zone', ['01/02/2026 10:00 UTC', '2026-13-01T10:00Z', 'yesterday', '10 ago', '99999d ago']],
  ['fixedTime', 'A relative time', ['10m ago']],
])('%s refuses with "%s"', (reader, hint, typed) => {
  const messages = typed.map((value) => v.safeParse(readers[reader], value).issues?.[0].message);
  expect(messages).toEqual(typed.map(() => expect.stringContaining(hint)));
});

test('a minor stands for a release of it that may be used, and latest for one of the last minor', () => {
  const releases = minors.map((minor) => v.parse(release, minor));
  expect(releases.map(parseMinor)).toEqual(minors);
  expect(releases.filter(whyKnownBad)).toEqual([]);
  expect(v.parse(release, 'latest')).toBe(releases.at(-1));
});

test('no value makes a reader throw', () => {
  forAll(fc.anything(), (value) => {
    for (const schema of Object.values(readers)) expect(() => v.safeParse(schema, value)).not.toThrow();
  });
});

test('a word is only matched to a similar one', () => {
  const fields = ['to', 'dryRun', 'pauseBetweenHops'];
  const typed = ['dryrun', 'dry_run', 'dyrRun', 'pause', 'force', 'x', ''];
  expect(typed.map((word) => findNearest(word, fields))).toEqual([
    ...['dryRun', 'dryRun', 'dryRun', 'pauseBetweenHops'],
    ...[null, null, null],
  ]);
});

test('an option is refused by its name, with a short part of its value', () => {
  expect(readOption('--port', whole(1, 9), ' 8')).toBe(8);
  expect(() => readOption('--port', whole(1, 9), 'x'.repeat(9_999))).toThrow(/^--port is 'x{100}\.\.\.'; allowed: a/);
});
