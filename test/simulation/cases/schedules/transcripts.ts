/**
 * Compares what happens in a scenario without faults with its file in `transcripts`, and checks its durations. After an
 * intended change, `--update` writes the files again: read their difference.
 */
import { join } from 'node:path';
import { test } from '@jest/globals';
import { expectLabelled, expectRecorded } from '../../../jest/expectations.ts';
import { createTestSignal } from '../../../jest/lifecycle.ts';
import { steadySeed } from '../../machinery/random.ts';
import { judgeDurations } from './durations.ts';
import { longestSeconds } from './longestSeconds.ts';
import { runSchedule } from './runSchedule.ts';
import { type RecordedName, scenarios } from './scenarios.ts';
import { replayOf } from './schedule.ts';
import { parseTrace } from './traceEvents.ts';
import { transcriptOf } from './transcript.ts';

/** The deployment, which ends at a full minute, and the bootstrap. */
const longestPreparationSeconds = 150;

export const transcriptFileOf = (scenario: RecordedName): string =>
  join(import.meta.dirname, 'transcripts', `${scenario.replace('/', '-')}.txt`);

export function testTranscripts(names: readonly RecordedName[]): void {
  test.each(names)('%s keeps all guarantees, and has its transcript and its durations', async (scenario) => {
    const schedule = { scenario, seed: steadySeed, steps: [] };
    const replay = replayOf(schedule);
    const options = { keepTrace: true, signal: createTestSignal(), untilMs: lastMsOf(scenario) };
    const { violations, trace, ranMs } = await runSchedule(schedule, options);
    expectLabelled(violations, replay).toEqual([]);
    const events = parseTrace(trace);
    expectRecorded(transcriptOf(events, scenarios[scenario].hasRace), transcriptFileOf(scenario), replay);
    expectLabelled(judgeDurations(scenario, events), replay).toEqual([]);
    const seconds = ranMs / 1_000 - (events.find(({ who }) => who === 'OPERATOR')?.seconds ?? 0);
    expectLabelled(seconds, `its limit is in longestSeconds.ts. ${replay}`).toBeLessThan(longestSeconds[scenario]);
  });
}

/**
 * Returns the virtual time at which a run stops. `npm run mutate` only needs to know that the test fails, and a
 * scenario that is stuck would wait for 20 virtual minutes.
 */
function lastMsOf(scenario: RecordedName): number {
  if (process.env.STOP_AFTER_TRANSCRIPT === undefined) return Number.POSITIVE_INFINITY;
  return (longestPreparationSeconds + longestSeconds[scenario]) * 1_000;
}
