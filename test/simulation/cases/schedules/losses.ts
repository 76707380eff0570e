/** One instance is lost at each kind of state of the main jobs. The execution must succeed without an operator. */

import { tmpdir } from 'node:os';
import { test } from '@jest/globals';
import { expectLabelled } from '../../../jest/expectations.ts';
import { createWorker } from '../../machinery/worker.ts';
import type { FaultName } from './faults.ts';
import type { ScenarioName } from './scenarios.ts';
import { replayOf } from './schedule.ts';

/** test/cluster/autoScaling has the states of a bootstrap before etcd runs. */
const statesByScenario = {
  'loss/bootstrap': ['Confirm the membership', 'Mark the cluster created'],
  'loss/inPlace': [
    'Take the operation lock',
    'Choose the next hop',
    'Install the release',
    'Back up the member',
    'Check that the v2 store is empty',
    'Upgrade member 1 of 3',
    'Wait until the cluster is healthy (after 1 of 3)',
    'Choose the next member (after 2 of 3)',
    'Upgrade member 3 of 3',
    'Wait until the member reports the new cluster version',
    'Record the hop',
  ],
  'loss/ladder': [
    'Delete the keys of the v2 store',
    'Take a raft snapshot on the member',
    'Check that the v2 store is empty',
  ],
  'loss/replace': [
    'Allow instances to join',
    'Add an instance',
    'Wait until the new member is healthy',
    'Choose the next instance (after each instance)',
    'Wait until the member has left',
  ],
  'loss/replace2.3': ['Terminate the old instance', 'Restore the scaling group', 'Upgrade member 2 of 3'],
  'loss/rotation': [
    'Begin the rotation',
    'Wait until a new member has joined',
    'Terminate the old instance',
    'Wait until the new member is healthy (2 of 3)',
    'Record the replacement',
    'Add an instance (3 of 3)',
  ],
  'loss/spread': [
    'Enable the second region',
    'Measure from one region',
    'Wait until the member has the timing for two regions',
    'Add an instance',
    'Wait until the new member is healthy',
    'Remove an instance',
  ],
  'loss/leave': [
    'Choose the next move',
    'Wait until a new member has joined',
    'Wait until the member has left',
    'Set the timing for one region',
  ],
} satisfies Partial<Record<ScenarioName, readonly string[]>>;

/** Registers the tests. The host fails, or its group terminates it, in turns. */
export function testLosses(...names: readonly (keyof typeof statesByScenario)[]): void {
  const run = createWorker(tmpdir());
  const cases = names.flatMap((scenario) =>
    statesByScenario[scenario].map((at, index) => {
      const fault: FaultName = index % 2 === 0 ? 'instanceIsLost' : 'instanceIsTerminated';
      return [scenario, fault, at, index + 1] as const;
    }),
  );
  test.each(cases)('%s succeeds with %s at "%s"', async (scenario, fault, at, firstSeed) => {
    // A fault spares an instance that the quorum needs, as while another one leaves. The next seed chooses again.
    for (let seed = firstSeed; seed < firstSeed + 10; seed++) {
      const schedule = { scenario, seed, steps: [{ fault, at }] };
      const { violations, counts } = await run(schedule);
      expectLabelled(violations, replayOf(schedule)).toEqual([]);
      if ([...counts.keys()].some((what) => what.endsWith(`${at}: ${fault}`))) return;
    }
    throw new Error('no instance was lost at that state');
  });
}
