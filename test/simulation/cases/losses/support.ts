/** The cluster and the faults of the tests in this folder. */

import { formatFinding } from '#model/reports/findings.ts';
import { formatWays } from '#model/reports/wayOut.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { findWaysOut } from '../../../../infra/cli/status/problems/haltedOperation.ts';
import { warningsOf } from '../../../../infra/cli/status/warnings/findWarnings.ts';
import { createCluster, patching } from '../../../cluster/maintenance/maintainedCluster.ts';
import { createAlarms, gated } from '../../../cluster/support/alarmGate.ts';
import { statusOf, type TestCluster, type TestClusterOptions } from '../../../cluster/support/cluster.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import type { Member } from '../../../cluster/support/group.ts';

export const [old, to] = ['3.5.31', latestPatch('3.5')];
export const minuteMs = 60_000;
const settings = { ...gated, ...patching, maintenanceWindow: 'daily 23:59-23:58', bakeTimeSeconds: 30, events: false };
export const createGated = (more: object = {}, options: Partial<TestClusterOptions> = {}): Promise<TestCluster> =>
  createCluster({ ...settings, ...more }, { opened: createAlarms, ...options });

/** The host dies, and Auto Scaling notices that later. */
export function freeze({ localAws }: TestCluster, instanceId: string, noticedAfterMs = 4 * minuteMs): Promise<void> {
  return localAws.services.ec2.freeze(instanceId, { unhealthyAtMs: Date.now() + noticedAfterMs, shutdownMs: 0 });
}

/** Two hosts die, and the third etcd crashes. Its next process never gets ready, so it cannot report that it has no leader. */
export async function leaveRestartedSurvivor(
  cluster: TestCluster,
  members: readonly Member[],
  { survivorId, noticedAfterMs }: { survivorId?: string | undefined; noticedAfterMs?: number },
) {
  const survivor = members.find(({ instanceId }) => instanceId === survivorId) ?? members[0];
  const lost = members.filter((one) => one !== survivor).map(({ instanceId }) => instanceId);
  const pid = (await statusOf(survivor?.address ?? ''))?.etcd.pid;
  await Promise.all(lost.map((id) => freeze(cluster, id, noticedAfterMs)));
  process.kill(pid ?? Number.NaN, 'SIGKILL');
  return lost;
}

export const lose = ({ localAws }: TestCluster, instanceId: string): Promise<void> =>
  localAws.services.ec2.lose(instanceId);
/** The cause of an execution that has lost the quorum. */
export const ofLostQuorum = /has no quorum.*needs a recovery, run the command etcd-appliance status/;
export const losses = { 'dead host': freeze, 'terminated instance': lose };

/** Returns the problems, the warnings and the ways out of the status. As `readStatusHere`, for one cluster in a file. */
export async function readFindings(cluster: TestCluster): Promise<string> {
  const facts = await readStatusHere(cluster);
  const texts = [...problemsOf(facts), ...warningsOf(facts)].map(formatFinding);
  return [...texts, formatWays(findWaysOut(facts))].filter(Boolean).join('\n');
}
