/** Each state machine runs to its success, in simulated time. */
import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { internalMachines, machineInputs } from '../../../../tasks/inputs.ts';
import { machineSample } from './samples.ts';
import { testTranscripts, transcriptFileOf } from './transcripts.ts';

testTranscripts(machineSample);

test('each state machine succeeds in one of these scenarios', () => {
  const transcripts = machineSample.map((scenario) => readFileSync(transcriptFileOf(scenario), 'utf8'));
  const succeeded = transcripts.flatMap((text) => /^have succeeded: (.*)/m.exec(text)?.[1]?.split(', ') ?? []);
  const machines = Object.keys({ ...machineInputs, ...internalMachines });
  expect(machines.filter((machine) => !succeeded.includes(machine))).toEqual([]);
});
