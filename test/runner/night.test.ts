import { expect, test } from '@jest/globals';
import { filesOf } from '../suites.ts';
import { formatRepetition, type Job, measureNight, planNight } from './night.ts';
import { sumSeconds } from './shards.ts';

// Across the end of a month.
const nights = Array.from({ length: 10 }, (_, day) =>
  planNight(new Date(Date.UTC(2027, 1, 22 + day)).toJSON().slice(0, 10)),
);
const listWork = (jobs: readonly Job[], wanted: Job['kind']) =>
  jobs.flatMap(({ kind, work }) => (kind === wanted ? work : []));

test.each([0, 3])('seven nights in a row run each file once, with its fixed seeds (from night %i)', (first) => {
  const week = nights.slice(first, first + 7).flat();
  expect(listWork(week, 'fixed').sort()).toEqual(filesOf('whole'));
  expect(new Set(week.filter(({ kind }) => kind === 'fixed').map(({ seed }) => seed))).toEqual(new Set(['']));
});

test('each night has at most 20 jobs and 8 hours, and an hour with seeds that no other night has', () => {
  const seeds = nights.map((jobs) => {
    const fresh = jobs.filter(({ seed }) => seed !== '');
    expect(measureNight(jobs).jobs).toBeLessThanOrEqual(20);
    expect(measureNight(jobs).hours).toBeLessThanOrEqual(8);
    expect(sumSeconds(fresh.flatMap(({ work }) => work))).toBeGreaterThan(3_600);
    expect(listWork(jobs, 'seeds')).toContain('test/simulation/cases/schedules/seeds.long.test.ts');
    return fresh[0]?.seed;
  });
  expect(new Set(seeds).size).toBe(nights.length);
});

test('the command of a failure has its seed', () => {
  expect(formatRepetition('test/a.test.ts', '7')).toBe('NIGHT_SEED=7 npm test -- --all test/a.test.ts');
  expect(formatRepetition('test/a.test.ts', '')).toBe('npm test -- --all test/a.test.ts');
});
