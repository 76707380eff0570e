/** A large cluster that is compacted faster than its files are hashed. `HOURS=24` runs a whole day. */
import { expect, test } from '@jest/globals';
import { runControl } from './runControl.ts';

const hours = Number(process.env.HOURS ?? 2);

test(
  'without a fault, a busy cluster of 3,000 MiB has no restart, move of the leadership or stalled member',
  async () => {
    const schedule = { seed: 1, databaseMiB: 3_000, faults: [], seconds: hours * 3_600, fileHashSeconds: 320 };
    expect(await runControl(schedule, false)).toMatchObject({ stops: 0, moves: 0, etcdHashes: 0, failedSeconds: 0 });
  },
  1_500_000 + hours * 600_000,
);
