/** Registers a test for each schedule of a file. */
import { tmpdir } from 'node:os';
import { basename } from 'node:path';
import { test } from '@jest/globals';
import { expectLabelled } from '../../../jest/expectations.ts';
import { createWorker } from '../../worker.ts';
import { replayOf, type Schedule } from '../schedule.ts';
import { shareOf } from './shares.ts';

export function testShare(path: string): void {
  testSchedules(shareOf(basename(path)));
}

/** Returns a list to which the tests add each fault that has occurred, as coverage.ts reads it. */
export function testSchedules(schedules: readonly Schedule[]): readonly string[] {
  const run = createWorker(tmpdir());
  const counted: string[] = [];
  for (const schedule of schedules)
    test(`${schedule.scenario} keeps all guarantees with ${schedule.steps[0]?.fault} at each state`, async () => {
      const { violations, counts } = await run(schedule);
      counted.push(...counts.keys());
      expectLabelled(violations, replayOf(schedule)).toEqual([]);
    });
  return counted;
}
