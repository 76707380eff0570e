import { mkdirSync, renameSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { parsePartKey } from '#model/formats/archive.ts';
import { iso, leader, old, probe, put } from './archivingLeader.ts';

test('a write is stored 2 s after the last round that did not have it, and the record follows', async () => {
  const { after, parts, ranges, state, world } = leader();
  expect(state()).toEqual([null]);
  await after(0);
  const id = '19700101T000140Z-i-1';
  expect(world.archive).toEqual({ ...old, id, bytes: 0, writes: 0, at: iso(100_000) });
  await after(1_000, [put()]);
  await after(999);
  expect([parts, state()]).toEqual([[], [1_999]]);
  await after(1);
  const key = `log/token/${id}/0000000000000003-0000000000000003-3-101000.gz`;
  expect(parts).toMatchObject([{ key, cluster: 'orders', etcdVersion: '3.5.36', lockedUntil: iso(86_502_000) }]);
  expect(world.archive).toMatchObject({ last: { index: 3, term: 3 }, bytes: 16_640, writes: 1, at: iso(101_000) });
  await after(10_000);
  await after(1_000, [put(), put()]);
  expect(state()).toEqual([1_000]);
  await after(500, [probe], { revision: null });
  await after(500);
  expect([ranges(), state(), world.archive?.writes]).toEqual([['3-3', '4-6'], [0], 3]);
  expect(parts[1]?.marks).toEqual([
    { index: 3, atMs: 101_000, tookMs: 0, revision: 30 },
    { index: 3, atMs: 112_000, tookMs: 0, revision: 30 },
    { index: 5, atMs: 113_000, tookMs: 0, revision: 50 },
    { index: 6, atMs: 113_500, tookMs: 0 },
  ]);
});

test('health checks alone are stored ten minutes after the first one, and nothing without entries', async () => {
  const { after, ranges, state } = leader();
  await after(0);
  await after(1_000, [probe]);
  await after(1_000, [probe]);
  await after(597_999, [probe]);
  expect([ranges(), state()]).toEqual([[], [0]]);
  await after(1);
  expect(ranges()).toEqual(['3-5']);
  await after(600_000);
  expect([ranges(), state()]).toEqual([['3-5'], [0]]);
});

test('committed entries that are not in the log yet count as missing since the last sample without them', async () => {
  const { after, parts, state } = leader();
  await after(0);
  await after(1_000, [probe]);
  await after(1_000, [], { commit: 5 });
  await after(500, [], { commit: 5 });
  expect(state()).toEqual([1_500]);
  await after(500, [probe], { commit: 5 });
  await after(1_000, [put()]);
  expect(parts[0]?.marks.map(({ index, atMs }) => `${index} ${atMs}`)).toEqual(['2 100000', '3 101000', '5 102000']);
});

test('the next leader continues after the last archived entry, at once', async () => {
  const { after, ranges, world } = leader(old);
  await after(0, [put(1_000)]);
  expect([ranges(), world.archive]).toMatchObject([['3-3'], { id: 'old', bytes: 17_403, writes: 13 }]);
});

test.each([
  ['the log has that entry with another term', { last: { index: 2, term: 2 } }, 0, 30_000],
  ['the log ends before that entry', { last: { index: 9, term: 3 } }, 0, 30_000],
  ['the log begins after that entry', { last: { index: 1, term: 3 } }, 2, 30_000],
  ['it belongs to another cluster', { clusterId: 'c0' }, 0, 0],
])('the archive is not continued if %s, and the new one needs a backup', async (_, known, firstIndex, behindMs) => {
  const { after, state, world, fileAt } = leader({ ...old, ...known });
  renameSync(fileAt(0), fileAt(firstIndex));
  world.backedUp = false;
  await after(0);
  const gapSince = behindMs > 0 ? old.at : undefined;
  const id = '19700101T000140Z-i-1';
  const gaps = gapSince && [{ since: gapSince, next: id }];
  expect(world.archive).toEqual({ ...old, id, bytes: 0, at: iso(100_000), gapSince, gaps });
  await after(59_999 - behindMs);
  expect(state()).toEqual([59_999]);
  await after(1);
  expect(state()).toEqual([60_000, expect.stringMatching(/^archive-late: .*: its WAL has no backup yet$/)]);
});

test('a log that cannot be read is reported after a minute, and does not end the archive', async () => {
  const { after, state, world, fileAt, archiver } = leader(old);
  mkdirSync(fileAt(1));
  await after(0);
  await after(60_000, [put()]);
  expect([world.archive, state()]).toEqual([old, [60_000, expect.stringContaining('EISDIR')]]);
  await archiver.round(null);
  expect(state()).toEqual([null]);
});

test('a gap in the log begins another archive, which the same member continues when it leads again', async () => {
  const { after, ranges, world, archiver, fileAt } = leader(old);
  await after(0);
  renameSync(fileAt(0), fileAt(1));
  await after(1_000, [], { commit: 3 });
  renameSync(fileAt(1), fileAt(0));
  await after(5_000);
  await archiver.round(null);
  await after(5_000, [put()]);
  expect([ranges(), world.archive?.id]).toEqual([['3-3'], '19700101T000146Z-i-1']);
  await after(1_000, [], { clusterId: 'c2' });
  expect(world.archive).toMatchObject({ id: '19700101T000152Z-i-1', clusterId: 'c2' });
});

test('nothing is archived before the cluster is created', async () => {
  const { after, record, state, world } = leader();
  record.bootstrap.mockResolvedValue({ clusterToken: 'token' });
  await after(0, [put()]);
  expect([world.archive, state()]).toEqual([null, [null]]);
  record.bootstrap.mockResolvedValue(null);
  await after(1_000);
  expect(world.archive).not.toBeNull();
});

test('a failed upload is retried in the next round, reported after a minute, and loses no entry', async () => {
  const { after, upload, ranges, state, world } = leader(old);
  upload.mockRejectedValueOnce(new Error('SlowDown')).mockRejectedValueOnce(new Error('SlowDown'));
  await after(29_999, [put()]);
  expect([upload.mock.calls.length, state()]).toEqual([1, [59_999]]);
  await after(1_000);
  const text = `archive-late: the archive of the cluster lacks the writes since ${iso(70_000)}: SlowDown`;
  expect([world.archive, state()]).toEqual([old, [60_999, text]]);
  await after(1_000, [put()]);
  expect([ranges(), state()]).toEqual([['3-4'], [0]]);
});

test('parts are stored and locked while the record does not answer', async () => {
  const { after, record, parts, ranges, state } = leader(old);
  await after(0, [put()]);
  for (const call of Object.values(record)) call.mockRejectedValue(new Error('throttled'));
  await after(2_000, [put()]);
  expect([ranges(), state(), parts[1]?.lockedUntil]).toEqual([['3-3', '4-4'], [0], iso(86_502_000)]);
});

test('parts are stored while the record is silent', async () => {
  const { after, record, ranges } = leader(old);
  await after(0, [put()]);
  for (const call of Object.values(record)) call.mockReturnValue(new Promise<never>(() => {}));
  await after(2_000, [put()]);
  await after(2_000, [put()]);
  expect(ranges()).toEqual(['3-3', '4-4', '5-5']);
});

test('the slower one of two archivers does not set the record back, and continues after the other', async () => {
  const { after, ranges, world } = leader(old);
  await after(0, [put()]);
  const further = { ...old, last: { index: 5, term: 3 }, writes: 15 };
  Object.assign(world, { archive: further });
  await after(2_000, [put()]);
  expect(world.archive).toEqual(further);
  await after(2_000, [put(), put()]);
  expect([ranges(), world.archive]).toMatchObject([
    ['3-3', '4-4', '6-6'],
    { id: 'old', last: { index: 6 }, writes: 16 },
  ]);
});

test("a former leader that lacks its successor's entries begins no new archive", async () => {
  const ofSuccessor = { ...old, last: { index: 9, term: 4 } };
  const { after, ranges, world } = leader(ofSuccessor);
  for (const _ of [1, 2, 3]) await after(5_000);
  expect([ranges(), world.archive]).toEqual([[], ofSuccessor]);
});

test('a leader whose disk was set back to an earlier term begins one as soon as it commits', async () => {
  const { after, world } = leader({ ...old, last: { index: 9, term: 4 } });
  await after(0);
  await after(1_000, [probe]);
  expect(world.archive).toMatchObject({ id: '19700101T000141Z-i-1', last: { index: 3, term: 3 } });
});

test('a leader that has a gap begins no new archive if the other one has just stored the entries', async () => {
  const { after, world, record, fileAt } = leader({ ...old, last: { index: 1, term: 3 } });
  renameSync(fileAt(0), fileAt(2));
  record.bootstrap.mockImplementationOnce(async () => {
    Object.assign(world, { archive: old });
    return null;
  });
  await after(0);
  expect(world.archive).toEqual(old);
  await after(1_000, [put()]);
  expect(world.archive).toMatchObject({ id: 'old' });
});

test('the archive that an agent of an earlier release has begun is continued, not fought over', async () => {
  const { after, parts, world } = leader(old);
  await after(0, [put()]);
  Object.assign(world, { archive: { ...old, id: 'other' } });
  await after(2_000, [put()]);
  await after(1_000);
  expect(parts.map(({ key }) => parsePartKey(key))).toMatchObject([{}, {}, { archive: 'other', first: 3, last: 4 }]);
  expect(world.archive).toMatchObject({ id: 'other', last: { index: 4 } });
});

test('agreed data becomes the checkpoint once the archive has its entry, and keeps its time', async () => {
  const { after, agreedData, world } = leader(old);
  agreedData.mockReturnValue({ index: 4, hash: 7 });
  await after(0, [put()]);
  expect(world.archive).not.toHaveProperty('checkpoint');
  for (const _ of [1, 2]) await after(2_000, [put()]);
  expect(world.archive?.checkpoint).toEqual({ index: 4, hash: 7, at: iso(102_000) });
});

test('a write is as old as the last round in which the log had all committed entries', async () => {
  const { after, state } = leader();
  await after(0);
  await after(1_000, [probe]);
  await after(500, [probe], { commit: 5 });
  await after(500, [put()]);
  expect(state()).toEqual([1_000]);
});

test('8 MiB are stored at once, and no more is read while they wait', async () => {
  const { after, ranges, upload } = leader();
  await after(0);
  upload.mockRejectedValueOnce(new Error('SlowDown'));
  // An entry has 16 bytes beside its value.
  await after(1, [put(8 * 1024 ** 2 - 16)]);
  await after(5_000, [put()]);
  expect(ranges()).toEqual(['3-3', '4-4']);
});

test.each([
  [null, []],
  [{ ...old, clusterId: 'c0' }, ['the archive begins again']],
])('a new archive is a warning only if it replaces another one (%#)', async (known, events) => {
  const { after, log } = leader(known);
  await after(0);
  expect(log.mock.calls).toEqual(events.map((event) => [event, expect.objectContaining({ before: known }), 'warn']));
});

test('the age of a waiting write is not negative after the clock was set back', async () => {
  const { after, state, world } = leader();
  await after(0);
  await after(1_000, [put()]);
  world.nowMs -= 5_000;
  expect(state()).toEqual([0]);
});

test('a part says in its key that all its times can be restored, in a way that 1.0 reads', async () => {
  const { after, parts } = leader(old);
  for (const pauseMs of [0, 2_000, 9_000]) await after(pauseMs, [put()]);
  expect(parts.map(({ key }) => parsePartKey(key)?.isTimed)).toEqual([undefined, true, undefined]);
  const keyOfOneZero = /^log\/[^/]+\/[^/]+\/(\d+)-(\d+)-(\d+)-(\d+)\.gz$/;
  expect(
    keyOfOneZero
      .exec(parts[1]?.key ?? '')
      ?.slice(1)
      .map(Number),
  ).toEqual([4, 4, 3, 102_000]);
});

test('the record says until when no client has written, but only after entries that prove the leadership', async () => {
  const { after, world } = leader(old);
  await after(0, [put()]);
  await after(20_000);
  expect(world.archive).not.toHaveProperty('quietUntil');
  await after(1_000, [probe]);
  expect(world.archive).toMatchObject({ last: { index: 3 }, at: iso(100_000), quietUntil: iso(121_000) });
  await after(2_000, [put()]);
  expect(world.archive).not.toHaveProperty('quietUntil');
});
