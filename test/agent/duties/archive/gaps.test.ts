/** A leader whose log is deleted while it runs. */
import { rmSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { listGapProblems, listGaps, listUnrestorablePeriods } from '#model/data/archiveGaps.ts';
import { type ArchiveRecord, archiveTime, parseArchiveTime } from '#model/formats/archive.ts';
import { iso, leader, put } from './archivingLeader.ts';

/** Commits an entry in each second, and returns the seconds at which an archive has begun. */
async function runWithoutLog(seconds: number) {
  const archiving = leader();
  const { world, after, fileAt } = archiving;
  await after(1_000);
  await after(3_000, [put()]);
  const ids = new Set([world.archive?.id ?? '']);
  const deletedAtMs = world.nowMs;
  rmSync(fileAt(0));
  for (let left = seconds; left > 0; left--) {
    world.commit++;
    await after(1_000);
    ids.add(world.archive?.id ?? '');
  }
  return { ...archiving, begun: [...ids].slice(1).map((id) => (parseArchiveTime(id) - deletedAtMs) / 1_000) };
}

test('the archive begins again at once, and then after growing pauses of at most five minutes', async () => {
  const { begun, world, state } = await runWithoutLog(1_400);
  expect(begun[0]).toBeLessThan(5);
  const pauses = begun.slice(2).map((seconds, at) => seconds - (begun[at + 1] ?? 0));
  expect(pauses).toEqual([60, 120, 240, 300, 300, 300]);
  expect(listGapProblems(world.archive, world.nowMs)).toMatchObject([{ heading: 'archive-has-gaps' }]);
  expect(state().join()).toContain('The next backup waits until');
});

test('another leader does not wait, and the problem ends 15 minutes after the gaps', async () => {
  const { world: before } = await runWithoutLog(10);
  const ofOther = JSON.parse(JSON.stringify(before.archive).replaceAll('-i-1', '-i-2')) as ArchiveRecord;
  const { world, after } = leader({ ...ofOther, last: { index: 1, term: 2 } });
  await after(15_000);
  await after(3_000, [put()]);
  expect(world.archive).toMatchObject({ id: expect.stringMatching(/-i-1$/), last: { index: 3 } });
  expect(listGaps(world.archive, world.nowMs)).toHaveLength(3);
  expect(listGapProblems(world.archive, world.nowMs + 900_000)).toEqual([]);
});

test('a gap lasts until a backup of a later archive is complete, and gaps that touch are one period', () => {
  const id = (seconds: number) => `${archiveTime(seconds * 1_000)}-i-1`;
  const gap = (since: number, next: number) => ({ since: iso(since * 1_000), next: id(next) });
  const backup = (archive: number, seconds: number) =>
    ({ key: '', archive: id(archive), from: 0, upTo: 0, beganMs: 0, atMs: seconds * 1_000 }) as const;
  const gaps = [gap(10, 12), gap(10, 14), gap(50, 52), gap(90, 92)];
  expect(listUnrestorablePeriods(gaps, [backup(1, 13), backup(14, 20), backup(52, 60)])).toEqual([
    { since: iso(10_000), until: iso(20_000) },
    { since: iso(50_000), until: iso(60_000) },
    { since: iso(90_000), until: null },
  ]);
});

test('the gap of an earlier agent counts, but one gap is no problem', () => {
  const archive = { id: `${archiveTime(12_000)}-i-1`, gapSince: iso(10_000) };
  expect([listGaps(archive, 20_000).length, listGapProblems(archive, 20_000)]).toEqual([1, []]);
});
