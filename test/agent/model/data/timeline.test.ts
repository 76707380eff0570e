import { expect, test } from 'vitest';
import { joinTimelines, placeOf } from '#model/data/timeline.ts';
import { partly } from '../../../partly.ts';

test('overlapping parts of two leaders give the same entry for a time, in either order', () => {
  const old = { marks: [{ index: 8, atMs: 10_000 }], writes: [9, 10, 11], elections: [] };
  const next = { marks: [{ index: 14, atMs: 13_000 }], writes: [11, 12, 13, 14], elections: [] };
  for (const timeline of [joinTimelines([old, next]), joinTimelines([next, old])])
    expect(placeOf(11_500, timeline, partly({ upTo: 1, beganMs: 0, atMs: 0 }))).toMatchObject({ index: 11 });
});
