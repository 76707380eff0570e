/** With real etcd: a patch crashes on a majority of the members, in a cluster without `upgradeAlarms`. */

import { expect, test } from '@jest/globals';
import { formatFinding } from '#model/reports/findings.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { problemsOf } from '../../../infra/cli/status/problems/findProblems.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { listAdvisedStarts } from '../support/advisedStarts.ts';
import { eventually, succeeds, type TestCluster } from '../support/cluster.ts';
import { readStatusHere } from '../support/console.ts';
import { upgrade } from '../support/executions.ts';
import { beforeState } from '../support/lambdas.ts';
import { foundLongAgo, maintain, openWindow } from '../support/maintenance.ts';
import { breakRelease } from '../upgrade/breakRelease.ts';
import { createCluster, expectAtRest, readVersions } from './maintainedCluster.ts';

const [old, to] = ['3.5.31', latestPatch('3.5')];

/** On a full machine, a healthy member can need longer than the other tests of Maintenance allow. */
const patient = { memberHealthyTimeoutSeconds: 180 };

async function writeAndCrash(cluster: TestCluster): Promise<void> {
  const patched = (await cluster.members()).filter(({ status }) => status?.etcd.version === to);
  await write(patched[0]?.address ?? '', to, 'last', 'write');
  await Promise.all(patched.map((member) => breakRelease(cluster, member)));
}

async function expectOldPatchWithData(cluster: TestCluster): Promise<void> {
  expect(await readVersions(cluster)).toEqual([old, old, old]);
  for (const { address } of await cluster.members()) expect(await read(address, old, 'last')).toBe('write');
  await expectAtRest(cluster);
}

test('a window takes back a patch that crashes on two of three members', async () => {
  const cluster = await createCluster({ ...patient, patchEtcd: true, maintenanceWindow: openWindow() });
  await foundLongAgo(cluster, to);
  void beforeState(cluster.localAws, 'Wait until the cluster is healthy (after 2 of 3)', () => writeAndCrash(cluster));
  expect(await maintain(cluster, { scheduled: true })).toMatchObject({ error: 'MaintenanceStopped' });
  await expectOldPatchWithData(cluster);
});

test('the first advice revives all members after the end of the upgrade', async () => {
  const cluster = await createCluster(patient);
  await succeeds(upgrade(cluster, { to }));
  await writeAndCrash(cluster);
  const status = await eventually('a status with every agent', async () => {
    const facts = await readStatusHere(cluster);
    return facts.group.instances.every(({ agent }) => agent?.phase === 'crashLooping') && facts;
  });
  const [first] = problemsOf(status).map(formatFinding).flatMap(listAdvisedStarts);
  await succeeds(upgrade(cluster, first?.input));
  await expectOldPatchWithData(cluster);
});
