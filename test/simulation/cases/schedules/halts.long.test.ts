/** Each machine that can halt is stopped in the middle of its work. The operator ends the halt by `status` alone. */

import { tmpdir } from 'node:os';
import { expect, test } from '@jest/globals';
import { expectLabelled } from '../../../jest/expectations.ts';
import { createWorker } from '../../machinery/worker.ts';
import type { FaultName } from './faults.ts';
import type { ScenarioName } from './scenarios.ts';
import { replayOf } from './schedule.ts';

const run = createWorker(tmpdir());

test.each<[ScenarioName, FaultName, string]>([
  ['RollingUpgrade/2.3', 'operatorStops', 'Upgrade member 2 of 3'],
  ['outage/rotation', 'operatorStops', 'Terminate the old instance'],
  ['outage/leave', 'operatorStops', 'Wait until a new member has joined'],
  ['quick/tls', 'operatorStops', 'Choose the next member'],
  ['quick/tls', 'instanceIsLost', 'Choose the next member'],
  ['quick/authority', 'operatorStops', 'Sign with the target authority'],
  ['quick/authority', 'operatorStops', 'Trust only the target authority'],
  ['RecoverCluster/all', 'operatorStops', 'Choose the data'],
  ['AdoptCluster/2.3', 'operatorStops', 'Take the leadership'],
  ['AdoptCluster/2.3', 'operatorStops', 'Remove an old member'],
])('the advice ends the halt of %s after %s at "%s"', async (scenario, fault, at) => {
  const schedule = { scenario, seed: 1, steps: [{ fault, at }] };
  const { violations, counts } = await run(schedule);
  expectLabelled(violations, replayOf(schedule)).toEqual([]);
  expect(counts.get('advice followed')).toBe(1);
});
