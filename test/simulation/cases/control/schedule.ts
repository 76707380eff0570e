/** The faults of a run that is compared with its control. Both runs get the same ones. Pure. */
import { seeded } from '../../machinery/random.ts';
import type { Sickness } from '../../machinery/weather.ts';

export interface ControlFault {
  /** `overload` is one client's, and moves with its connection. */
  readonly kind: Sickness;
  /** By the roles at the beginning: 0 is the leader. */
  readonly member: number;
  readonly atSeconds: number;
  readonly forSeconds: number;
}

export interface ControlSchedule {
  readonly seed: number;
  readonly databaseMiB: number;
  readonly faults: readonly ControlFault[];
  /** Until then, failed requests are counted. */
  readonly seconds: number;
  /** How long the hash of a file takes; absent: as usual. */
  readonly fileHashSeconds?: number;
}

const kinds: readonly Sickness[] = [
  'overload',
  'overload',
  'crawlingDisk',
  'stalledDisk',
  'stopped',
  'deadlock',
  'delay',
];
/** A restarted member has loaded 3,000 MiB by then. */
const aftermathSeconds = 150;

export function chooseSchedule(seed: number): ControlSchedule {
  const random = seeded(seed);
  const faults: ControlFault[] = [];
  for (let [left, atSeconds] = [2 + random.below(2), 5]; left > 0; left--) {
    const kind = random.pick(kinds);
    const forSeconds = kind === 'overload' ? 90 + random.below(120) : 10 + random.below(50);
    faults.push({ kind, member: random.below(3), atSeconds, forSeconds });
    // The next one begins shortly before or after the end of this one.
    atSeconds += Math.max(5, forSeconds - 10 + random.below(45));
  }
  const lastEnd = Math.max(...faults.map(({ atSeconds, forSeconds }) => atSeconds + forSeconds));
  return { seed, databaseMiB: random.pick([0, 300, 3_000]), faults, seconds: lastEnd + aftermathSeconds };
}
