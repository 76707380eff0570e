/** The single pass of `backups` over the log, against following the log from each backup as a restore does. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { farApartMs } from '#model/data/timeline.ts';
import { archivedBackupKey, logPartKey } from '#model/formats/archive.ts';
import { followLog, parseBackupKeys, parsePartKeys } from '../../../../tasks/recovery/decide/archivedState.ts';
import { beginSurvey, type RestorablePeriod } from '../../../../tasks/recovery/decide/restorablePeriods.ts';
import { forMany } from '../../../forAll.ts';
import { surveyKeys } from './surveyKeys.ts';

function followEachBackup(keys: readonly string[]): ReturnType<typeof surveyKeys> {
  const [backups, log] = [parseBackupKeys(keys), parsePartKeys(keys)];
  const periods: RestorablePeriod[] = [];
  for (const backup of backups) {
    const toMs = Math.max(backup.atMs, followLog(backup, log, null).atMs);
    const before = (periods.at(-1)?.toMs ?? -1) >= backup.atMs ? periods.pop() : undefined;
    const { fromMs = backup.atMs, backups: count = 0 } = before ?? {};
    periods.push({ fromMs, toMs: Math.max(toMs, before?.toMs ?? 0), backups: count + 1 });
  }
  const uncertain = backups.flatMap((backup, number) => {
    const endMs = backups[number + 1]?.atMs ?? Number.POSITIVE_INFINITY;
    const { parts } = followLog(backup, log, endMs);
    return parts.flatMap((part, position) => {
      const fromMs = Math.max(backup.atMs, parts[position - 1]?.atMs ?? 0);
      if (part.isTimed || part.atMs - fromMs <= farApartMs) return [];
      return [{ backup, parts, position, fromMs, toMs: Math.min(part.atMs, endMs) }];
    });
  });
  return { periods, uncertain };
}

const upTo = (max: number) => fc.integer({ min: 0, max });
const archive = fc.constantFrom('a', 'a', 'a', 'b');
/** Times roughly follow the indexes, but the clocks of two leaders differ. */
const timeOf = (index: number, off: number) => (index + off) * farApartMs;

test('it finds the same periods and uncertain parts, with gaps, repeated entries and several archives', () => {
  const backup = fc.tuple(archive, upTo(30), upTo(6), upTo(3)).map(([archive, from, off, took]) => {
    const beganMs = timeOf(from, off);
    return archivedBackupKey('token', { archive, from, upTo: from, beganMs, atMs: beganMs + took * farApartMs });
  });
  const part = fc
    .tuple(archive, upTo(30), upTo(5), upTo(6), fc.boolean())
    .map(([archive, before, more, off, timed]) => {
      const [first, last] = [before + 1, before + 1 + more];
      return logPartKey('token', {
        archive,
        first,
        last,
        term: 1,
        atMs: timeOf(last, off),
        ...(timed && { isTimed: true }),
      });
    });
  forMany(
    2_000,
    fc.array(backup, { maxLength: 8 }),
    fc.array(part, { maxLength: 50, size: 'max' }),
    (backups, parts) => {
      const keys = [...new Set([...backups, ...parts])].sort();
      expect(surveyKeys(keys)).toEqual(followEachBackup(keys));
    },
  );
});

test('ten times as many backups and parts take about ten times as many steps', () => {
  function countSteps(backupCount: number): number {
    let steps = 0;
    const backups = Array.from({ length: backupCount }, (_, number) => {
      const [from, atMs] = [number * 10, number * 10_000];
      return { key: `${number}`, archive: 'a', from, upTo: from, beganMs: atMs, atMs };
    });
    const { add, end } = beginSurvey(backups);
    // The log of the first half has expired.
    for (let last = backupCount * 5 + 1; last <= backupCount * 10; last++) {
      const part = { key: '', archive: 'a', first: last, last, term: 1, atMs: last * 1_000 };
      add(new Proxy(part, { get: (...args) => ++steps && Reflect.get(...args) }));
    }
    expect(end().periods.at(-1)).toMatchObject({ toMs: backupCount * 10_000, backups: backupCount / 2 });
    return steps;
  }
  expect(countSteps(1_000)).toBeLessThan(12 * countSteps(100));
});
