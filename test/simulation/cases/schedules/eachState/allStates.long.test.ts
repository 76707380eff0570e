/** A state that no scenario enters would get no fault from `npm run simulate -- --each-state`. */
import { tmpdir } from 'node:os';
import { expect, test } from '@jest/globals';
import { expectLabelled } from '../../../../jest/expectations.ts';
import { createWorker } from '../../../machinery/worker.ts';
import { missedStates } from '../coverage.ts';
import { operationNames } from '../scenarios.ts';
import { atEachState, replayOf } from '../schedule.ts';

/** It can occur at any state, so its schedules show which states the scenarios enter. */
const fault = 'lambdaDiesBefore';
const run = createWorker(tmpdir());
const counted: string[] = [];

test.each(operationNames)(`%s keeps all guarantees with ${fault} at each state`, async (scenario) => {
  const schedule = atEachState(scenario, fault);
  const { violations, counts } = await run(schedule);
  counted.push(...counts.keys());
  expectLabelled(violations, replayOf(schedule)).toEqual([]);
});

test('the scenarios enter every state that calls a task', () => expect(missedStates(counted)).toEqual([]));
