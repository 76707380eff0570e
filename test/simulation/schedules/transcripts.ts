/**
 * Compares what happens in a scenario without faults with its file in `transcripts`. After an intended change,
 * `npm test -- test/simulation/schedules --update` writes the files again: read their difference before you commit it.
 */
import { join } from 'node:path';
import { test } from 'vitest';
import { steadySeed } from '../random.ts';
import { runSchedule } from './runSchedule.ts';
import type { ScenarioName } from './scenarios.ts';
import { replayOf } from './schedule.ts';
import { transcriptOf } from './transcript.ts';

export function testTranscripts(names: readonly ScenarioName[]): void {
  test.for(names)('%s keeps all guarantees, and has its transcript', async (scenario, { expect, signal }) => {
    const schedule = { scenario, seed: steadySeed, steps: [] };
    const { violations, trace } = await runSchedule(schedule, true, signal);
    expect(violations, replayOf(schedule)).toEqual([]);
    const file = join(import.meta.dirname, 'transcripts', `${scenario.replace('/', '-')}.txt`);
    await expect(transcriptOf(trace), replayOf(schedule)).toMatchFileSnapshot(file);
  });
}
