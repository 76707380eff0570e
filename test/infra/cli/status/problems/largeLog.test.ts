import { expect, test } from '@jest/globals';
import type { Description } from '../../../../../agent/protocol.ts';
import { ofLargeLogs, warnOfLargeLog } from '../../../../../infra/cli/status/problems/largeLog.ts';
import { type Partly, partly } from '../../../../partly.ts';

const mebibyte = 1024 ** 2;
const logOf = (sizeMiB: number, isBounded = false) => ({
  log: { toLoadBytes: sizeMiB * mebibyte, keptBytes: sizeMiB * mebibyte, memoryBytes: 2_048 * mebibyte, isBounded },
});
const killedAt = (sizeMiB: number, isOfMemory = true) => ({
  member: null,
  answersReads: false,
  recentCrashes: { etcd: { last: { isOfMemory, residentBytes: sizeMiB * mebibyte } } },
});
const describeAll = (members: readonly Partly<Description>[]) =>
  members.map((one, at) =>
    partly<Description>({ instanceId: `i-${at + 1}`, holdsData: true, member: {}, answersReads: true, ...one }),
  );
const warn = (...members: Partly<Description>[]) =>
  warnOfLargeLog(partly({ group: { instances: describeAll(members).map((agent) => ({ agent })) } }));
const judge = (...members: Partly<Description>[]) => ofLargeLogs(describeAll(members), 'needless');
const crashing = { ...logOf(1_500), ...killedAt(1_900) };

test('a growing log gets a warning with the setting while it still fits', () => {
  expect(warn(logOf(128), {})).toEqual([]);
  expect(warn(logOf(128), logOf(320))).toMatchObject([{ text: expect.stringMatching(/i-2.*"boundLog": true/) }]);
});

test('a bounded log gets one only beyond its bound, without that advice', () => {
  expect(warn(logOf(384, true))).toEqual([]);
  expect(warn(logOf(640, true))).toMatchObject([{ text: expect.not.stringContaining('boundLog') }]);
});

test('members that cannot load their log are replaced only while the others are a quorum', () => {
  expect(ofLargeLogs(describeAll([crashing, crashing, {}]), 'lastResort')).toEqual([
    { heading: 'log-too-large', text: expect.stringMatching(/i-1, i-2.*"boundLog".* terminate no instance/) },
  ]);
  expect(judge(crashing, {}, {})).toMatchObject([{ text: expect.stringContaining('terminate one such instance') }]);
  expect(warn(crashing, logOf(1_500))).toEqual([]);
});

test.each([
  ['large reads have filled the memory', { ...logOf(256), ...killedAt(1_900) }],
  ['memory was not the cause', { ...logOf(1_500), ...killedAt(1_900, false) }],
  ['etcd has loaded it since', { ...crashing, member: {} }],
  ['its agent reports no size', killedAt(1_900)],
])('the log is not blamed if %s', (_, member) => {
  expect(judge(member, member, member)).toEqual([]);
});
