/** No program reads our own sentences: with noise in their place, every decision and every way out is the same. */
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { newFolder } from '../../../folders.ts';
import { steadySeed } from '../../machinery/random.ts';
import type { Outcome } from '../../machinery/watch.ts';
import { createWorker } from '../../machinery/worker.ts';
import type { FaultName } from './faults.ts';
import { copyWithNoise } from './noise.ts';
import type { ScenarioName } from './scenarios.ts';
import { parseTrace } from './traceEvents.ts';

const run = createWorker(tmpdir());
let runWithNoise: typeof run;

beforeAll(async () => {
  const copy = newFolder();
  expect(copyWithNoise(copy)).toBeGreaterThan(100);
  runWithNoise = (await import(join(copy, 'test/simulation/machinery/worker.ts'))).createWorker(tmpdir());
});

/** Returns the tasks that ran, what the operator has started, the ways out, and the values that count members. */
function listDecisions({ violations, trace, ways = [], counts }: Outcome) {
  const events = parseTrace(trace);
  const isStep = (who: string, what: string) =>
    what.endsWith(': called') || (who === 'OPERATOR' && what.startsWith('starts'));
  return {
    violations,
    steps: [
      ...new Set(events.filter(({ who, what }) => isStep(who, what)).map(({ who, what }) => `${who} ${what}`)),
    ].sort(),
    ends: events.flatMap(({ what }) => /^sees \w+( \w+:)?/.exec(what)?.[0] ?? []),
    ways: [...new Set(ways.map((way) => way.replaceAll(/i-[0-9a-f]{17}|\d{4}-[\d-]+T[\d:.]+Z/g, '*')))].sort(),
    metrics: [...counts.keys()].filter((name) => name.startsWith('metric ')).sort(),
  };
}

test.each<[ScenarioName, FaultName, string]>([
  ['outage/inPlace', 'operatorStops', 'Upgrade member 2 of 3'],
  ['loss/inPlace', 'instanceIsLost', 'Upgrade member 2 of 3'],
  ['outage/rotation', 'hostDies', 'Terminate the old instance'],
  ['outage/inPlace', 'quorumIsLost', 'Upgrade member 2 of 3'],
  ['quick/tls', 'instanceIsLost', 'Choose the next member'],
])('%s with %s at "%s" takes the same course', async (scenario, fault, at) => {
  const schedule = { scenario, seed: steadySeed, steps: [{ fault, at }] };
  const [plain, noisy] = await Promise.all([run(schedule, true), runWithNoise(schedule, true)]);
  expect(plain.violations).toEqual([]);
  if (fault === 'hostDies') expect(listDecisions(plain).metrics).not.toEqual([]);
  expect(listDecisions(noisy)).toEqual(listDecisions(plain));
});
