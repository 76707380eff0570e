/** No program reads our own sentences: with noise in their place, every decision and every way out is the same. */
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { knownMember } from '../../../agent/model/members.ts';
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
let copy: string;

beforeAll(async () => {
  copy = newFolder();
  expect(copyWithNoise(copy)).toBeGreaterThan(100);
  runWithNoise = (await import(join(copy, 'test/simulation/machinery/worker.ts'))).createWorker(tmpdir());
});

/** Returns the tasks that ran, what the operator has started, and the ways out. */
function listDecisions({ violations, trace, ways = [] }: Outcome) {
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
  expect(listDecisions(noisy)).toEqual(listDecisions(plain));
});

test('the metrics count each dead member once', async () => {
  const { decideHousekeeping } = await import(join(copy, 'agent/model/rules/housekeeping.ts'));
  const { clusterValues } = await import(join(copy, 'agent/model/reports/metrics.ts'));
  const dead = ['i-b', 'i-c'].map((name) => knownMember(name, { healthy: false, instance: 'gone' }));
  const members = [knownMember('i-a'), ...dead];
  const seenForMs = new Map(members.map(({ id }) => [id, 0]));
  const { findings } = decideHousekeeping({ members, wanted: 3, sinceChangeMs: 0, seenForMs });
  const unknown = { alarms: null, dns: null, differing: null, archiveBehindMs: null, testedAt: null, lock: null };
  expect(JSON.stringify(findings)).not.toContain('instance');
  expect(clusterValues({ ...unknown, members, wanted: 3, versions: [], findings })).toMatchObject({ DeadMembers: 2 });
});
