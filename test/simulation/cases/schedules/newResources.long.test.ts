/** A new resource in the stack draws ids, and makes the deployment longer. That changes no transcript. */
import { readFileSync } from 'node:fs';
import { expect, jest, test } from '@jest/globals';
import { createTestSignal } from '../../../jest/lifecycle.ts';
import { steadySeed } from '../../machinery/random.ts';
import { runSchedule } from './runSchedule.ts';
import { parseTrace } from './traceEvents.ts';
import { transcriptOf } from './transcript.ts';
import { transcriptFileOf } from './transcripts.ts';

interface Resource {
  readonly Type: string;
  readonly DependsOn?: readonly string[];
}

/** Adds a log group and a custom resource before the instances, and the same after all other resources. */
function addResources(text: string): string {
  const template: { readonly Resources: Record<string, Resource> } = JSON.parse(text);
  const { Resources } = template;
  const findResource = (type: string) => Object.values(Resources).find(({ Type }) => Type === type);
  const [group, records] = [findResource('AWS::AutoScaling::AutoScalingGroup'), findResource('Custom::ClusterRecords')];
  if (group === undefined || records === undefined) throw new Error('the stack has no group or no records');
  const logGroup = { Type: 'AWS::Logs::LogGroup', Properties: {} };
  const DependsOn = Object.keys(Resources);
  Object.assign(group, { DependsOn: [...(group.DependsOn ?? []), 'EarlyLogs', 'EarlyRecords'] });
  Object.assign(Resources, {
    EarlyLogs: logGroup,
    EarlyRecords: records,
    LateLogs: { ...logGroup, DependsOn },
    LateRecords: { ...records, DependsOn },
  });
  return JSON.stringify(template);
}

// An election, and a new member.
test.each(['Drill/crash', 'safety/oldDisk'] as const)(
  '%s has the same transcript with further resources',
  async (scenario) => {
    const revised = jest.fn(addResources);
    const schedule = { scenario, seed: steadySeed, steps: [], revised };
    const { violations, trace } = await runSchedule(schedule, { keepTrace: true, signal: createTestSignal() });
    expect(violations).toEqual([]);
    expect(revised).toHaveReturned();
    const recorded = readFileSync(transcriptFileOf(scenario), 'utf8');
    expect(transcriptOf(parseTrace(trace))).toBe(recorded);
  },
);
