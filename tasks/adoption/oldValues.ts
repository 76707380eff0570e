/** Has an agent read the old cluster's keys, part by part. */
import type { MeasuredValues } from '../../agent/protocol.ts';
import { queryAgent } from '../cluster/queryAgents.ts';
import type { OldValues } from './decide/adoptionPreflight.ts';

/** Limits the load on the old cluster. With the survey, it fits into the 85 s that the task has. */
const readForMs = 30_000;

/** Returns the largest value among the keys that were read in time, and why others were not. */
export async function readOldValues(instanceId: string, execution: string): Promise<OldValues> {
  const deadline = Date.now() + readForMs;
  let read: Omit<MeasuredValues, 'next'> = { keys: 0, largest: { key: '', bytes: 0 } };
  for (let from = ''; Date.now() < deadline;) {
    const { result, problem } = await queryAgent(instanceId, execution, 'measureOldValues', { from });
    if (result === null) return { ...read, problem };
    const largest = result.largest.bytes > read.largest.bytes ? result.largest : read.largest;
    read = { keys: read.keys + result.keys, largest };
    if (result.next === null) return { ...read, problem: '' };
    from = result.next;
  }
  return { ...read, problem: `the plan reads for at most ${readForMs / 1_000} s` };
}
