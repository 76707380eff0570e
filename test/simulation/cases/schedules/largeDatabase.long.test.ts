/** Each timeout meets a large database. */
import { test } from '@jest/globals';
import { expectLabelled } from '../../../jest/expectations.ts';
import { createTestSignal } from '../../../jest/lifecycle.ts';
import { runSchedule } from './runSchedule.ts';
import type { ScenarioName } from './scenarios.ts';
import { replayOf } from './schedule.ts';

test.each<ScenarioName>(['RollingUpgrade/replace'])(
  '%s succeeds with 3,000 MiB, and no member stalls for a hash',
  async (scenario) => {
    const schedule = { scenario, seed: 1, steps: [], databaseMiB: 3_000 };
    const { violations, counts } = await runSchedule(schedule, { signal: createTestSignal() });
    const stalls = [...counts.keys()].filter((what) => what.startsWith('stalls for'));
    expectLabelled({ violations, stalls }, replayOf(schedule)).toEqual({
      violations: [],
      stalls: ['stalls for start'],
    });
  },
);
