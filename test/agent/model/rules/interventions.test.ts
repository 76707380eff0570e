import { expect, test } from '@jest/globals';
import { type DoneIntervention, findBrakeEndMs, type Intervention, selectRecent } from '#model/rules/interventions.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

/** Returns the minutes at which an intervention happens that is due every minute. */
function repeat(intervention: Intervention, hours: number, keep = selectRecent): readonly number[] {
  let done: readonly DoneIntervention[] = [];
  const minutes: number[] = [];
  for (let atMs = 0; atMs < hours * hourMs; atMs += minuteMs) {
    if (findBrakeEndMs(intervention, done, atMs) !== null) continue;
    done = keep([...done, { intervention, instanceId: 'i-1', atMs }], atMs);
    minutes.push(atMs / minuteMs);
  }
  return minutes;
}

test.each<Intervention>(['hung', 'stalledDisk', 'slow', 'hash', 'slowLeader', 'unexplainedSlowLeader', 'betterLeader'])(
  'a lasting cause gets one %s an hour, also after days',
  (intervention) => {
    expect(repeat(intervention, 50).filter((minute) => minute >= 120)).toHaveLength(48);
  },
);

test('takeovers whose cause follows the leadership back off to one an hour', () => {
  expect(repeat('takeover', 49, (done) => done).filter((minute) => minute >= 60)).toHaveLength(48);
});

const often = (intervention: Intervention) => Array.from({ length: 20 }, (_, at) => ({ intervention, atMs: at }));

test.each<Intervention>(['takeover', 'slowLeader', 'wrongData', 'damagedLeader', 'hung', 'cutOff'])(
  'routine work does not delay %s',
  (remedy) => {
    const routine = (['betterLeader', 'handOver', 'hash', 'settings', 'defragmentation'] as const).flatMap(often);
    expect(findBrakeEndMs(remedy, routine, minuteMs)).toBeNull();
  },
);

test('a preferred leader waits after a move for speed', () => {
  expect(findBrakeEndMs('betterLeader', [{ intervention: 'slowLeader', atMs: 0 }], minuteMs)).not.toBeNull();
});

test('after two hours without a restart, the second one in a row is free again', () => {
  const done = [...often('hung'), { intervention: 'hung', atMs: 3 * hourMs } as const];
  expect(findBrakeEndMs('hung', done, 3 * hourMs + 1)).toBeNull();
});

test('times of a clock that was days ahead hold nothing back', () => {
  expect(findBrakeEndMs('hung', often('hung'), -48 * hourMs)).toBeNull();
});
