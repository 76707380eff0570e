/**
 * The pause is the control: each schedule runs with and without the agents' remedies, which must not make it worse for
 * the clients. `SEEDS=1-200` chooses other schedules, and `FIGURES=1` prints the counts.
 */

import { expect, test } from '@jest/globals';
import { chooseSeeds, listSeeds } from '../../../seeds.ts';
import { runControl } from './runControl.ts';
import { type ControlSchedule, chooseSchedule } from './schedule.ts';

/** For the connections that a restart ends, and for an election. */
const allowedSeconds = 10;
const timeoutMs = 1_500_000;

const seeds = chooseSeeds(listSeeds(1, 4), 2);

async function expectNoHarm(schedule: ControlSchedule): Promise<void> {
  const control = await runControl(schedule, true);
  const treated = await runControl(schedule, false);
  if (process.env.FIGURES) process.stdout.write(`${JSON.stringify({ schedule, control, treated })}\n`);
  expect(control).toMatchObject({ stops: 0, etcdHashes: 0 });
  // The counts are sums of sixths, whose rounding errors must not decide.
  const addedSeconds = Number((treated.failedSeconds - control.failedSeconds).toFixed(6));
  expect(addedSeconds).toBeLessThanOrEqual(allowedSeconds);
  if (control.secondsWithoutQuorum === 0) expect(treated.secondsWithoutQuorum).toBe(0);
}

const overload = [{ kind: 'overload', member: 1, atSeconds: 5, forSeconds: 240 }] as const;
const closeFaults = [
  { kind: 'crawlingDisk', member: 1, atSeconds: 5, forSeconds: 25 },
  { kind: 'stalledDisk', member: 2, atSeconds: 65, forSeconds: 20 },
] as const;

test.each<[string, ControlSchedule]>([
  ['a client overloads a follower', { seed: 1, databaseMiB: 0, faults: overload, seconds: 260 }],
  ['two disks fail briefly, one after the other', { seed: 1, databaseMiB: 300, faults: closeFaults, seconds: 150 }],
])('the remedies do no harm if %s', (_, schedule) => expectNoHarm(schedule), timeoutMs);

test.each(seeds)('the remedies do no harm with the seed %i', (seed) => expectNoHarm(chooseSchedule(seed)), timeoutMs);
