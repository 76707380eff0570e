/** A schedule is an operation, and the faults that occur during it. It repeats exactly. */
import type { TestClusterOptions } from '../../../cluster/support/cluster.ts';
import { seeded } from '../../machinery/random.ts';
import { type FaultName, faultNames, faultsOf, outageFaults, tolerated } from './faults.ts';
import { regionFaultNames } from './regionFaults.ts';
import { type ScenarioName, scenarios } from './scenarios.ts';

export interface Step {
  readonly fault: FaultName;
  /** Number of the task call at which it occurs, from 0, or the name of a state. `each`: once at each state. */
  readonly at: number | string;
}

export interface Schedule {
  readonly scenario: ScenarioName;
  /** The size that the database seems to have once the cluster exists. Absent: it is nearly empty. */
  readonly databaseMiB?: number;
  /** Whether AWS takes its longest times, and all functions are inactive when the operation starts. */
  readonly isSlow?: boolean;
  /** Whether the answers of the local page are checked too. With faults, they are only compared with the status. */
  readonly watchesPage?: boolean;
  /** Chooses latencies, leaders, and the instance and duration of each fault. */
  readonly seed: number;
  readonly steps: readonly Step[];
  /** Changes the template of the first deployment, in place of the scenario's own change. */
  readonly revised?: (template: string) => string;
}

/**
 * Returns the random schedule of a seed.
 * @param names scenarios, which take turns
 */
export function scheduleOf(seed: number, names: readonly ScenarioName[]): Schedule {
  const scenario = names[seed % names.length] as ScenarioName;
  const random = seeded(seed);
  if (scenario.startsWith('threeIdle/')) return { scenario, seed, steps: [] };
  if (scenario.startsWith('three/')) {
    const step = { fault: random.pick(regionFaultNames), at: random.below(scenarios[scenario].calls) };
    return { scenario, seed, steps: [step] };
  }
  // Every fourth schedule has only faults in spite of which the execution must succeed.
  const isDark = scenario.startsWith('dark/');
  const chosen =
    isDark || seed % 4 === 0
      ? tolerated
      : Array.from({ length: 3 + random.below(6) }, () => random.pick(faultsOf(scenario)));
  const steps = chosen.map((fault) => ({ fault, at: random.below(scenarios[scenario].calls) }));
  // From the call that takes the lock on.
  if (scenario.startsWith('outage/'))
    steps.push({ fault: random.pick(outageFaults), at: 2 + random.below(scenarios[scenario].calls - 2) });
  if (isDark)
    steps.push({
      fault: seed % 2 === 0 ? 'regionStaysDark' : 'darkRegionReturnsLate',
      at: random.below(scenarios[scenario].calls),
    });
  return { scenario, seed, steps: steps.sort((a, b) => a.at - b.at) };
}

/** Returns the options with space for the schedule's database, and with the product's own time limit if AWS is slow. */
export function fitToSchedule(
  { databaseMiB, isSlow }: Pick<Schedule, 'databaseMiB' | 'isSlow'>,
  options: TestClusterOptions,
): TestClusterOptions {
  if (!databaseMiB && !isSlow) return options;
  const { memberHealthyTimeoutSeconds: _, ...withDefaultLimit } = options.settings ?? {};
  const space = databaseMiB ? { quotaMiB: 8_192, dataVolumeGiB: 50 } : {};
  return { ...options, settings: { ...(isSlow ? withDefaultLimit : options.settings), ...space } };
}

export function atEachState(scenario: ScenarioName, fault: FaultName, seed = 1): Schedule {
  return { scenario, seed, steps: [{ fault, at: 'each' }] };
}

/** Returns the command that prints the trace of a schedule. */
export function replayOf({ scenario, seed, steps, databaseMiB, isSlow }: Schedule): string {
  const size = databaseMiB ? ` --database ${databaseMiB}` : '';
  const faults = steps.map(({ fault, at }) => `${fault}@${at}`).join() || 'none';
  return `npm run simulate -- --machine ${scenario} --seed ${seed} --faults '${faults}'${size}${isSlow ? ' --slow' : ''} --trace`;
}

/** Parses the value of `--faults`. Throws RangeError with what is allowed. */
export function stepsIn(text: string): readonly Step[] {
  if (text === 'none') return [];
  return text.split(',').map((one) => {
    const [, name, at = ''] = /^(\w+)@(\d+|each|[A-Z].*)$/.exec(one) ?? [];
    const fault = faultNames.find((known) => known === name);
    if (fault !== undefined) return { fault, at: /^\d/.test(at) ? Number(at) : at };
    throw new RangeError(
      `--faults has '${one}'; allowed: FAULT@NUMBER, FAULT@STATE or FAULT@each, with ${faultNames.join(', ')}`,
    );
  });
}

/** Removes one fault after the other, as long as the schedule still fails. */
export async function shrunk(schedule: Schedule, fails: (schedule: Schedule) => Promise<boolean>): Promise<Schedule> {
  let smallest = schedule;
  for (const step of schedule.steps.toReversed()) {
    const smaller = { ...smallest, steps: smallest.steps.filter((other) => other !== step) };
    if (smaller.steps.length > 0 && (await fails(smaller))) smallest = smaller;
  }
  return smallest;
}
