/** Real etcd restarts without a quorum, and then answers nothing. The simulation's `lostQuorum` checks the time. */
import { expect, test } from '@jest/globals';
import { findWaysOut } from '../../../infra/cli/status/problems/haltedOperation.ts';
import { leaveRestartedSurvivor, minuteMs, ofLostQuorum, to } from '../../simulation/cases/losses/support.ts';
import { createCluster } from '../maintenance/maintainedCluster.ts';
import { eventually } from '../support/cluster.ts';
import { readStatusHere } from '../support/console.ts';
import { startUpgrade } from '../support/executions.ts';
import { settled } from '../support/group.ts';
import { beforeState } from '../support/lambdas.ts';

test('an upgrade halts before AWS notices two dead hosts, and the status names it until then', async () => {
  const cluster = await createCluster({ memberHealthyTimeoutSeconds: 900 }, { tls: true });
  const members = await settled(cluster, 3);
  const execution = await startUpgrade(cluster, { to });
  await beforeState(cluster.localAws, 'Wait until the cluster is healthy (after 1 of 3)', () =>
    leaveRestartedSurvivor(cluster, members, { noticedAfterMs: 60 * minuteMs }),
  );
  await eventually('the advice to stop the upgrade', async () =>
    findWaysOut(await readStatusHere(cluster)).some(({ remark }) =>
      remark?.includes(`stop the execution ${execution}`),
    ),
  );
  expect((await cluster.ended(execution)).cause).toMatch(ofLostQuorum);
});
