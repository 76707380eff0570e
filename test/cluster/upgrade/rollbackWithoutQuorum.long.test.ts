/** With real etcd: a new minor crashes on a majority of the members, and the rollback brings the quorum back. */

import { expect, test } from '@jest/globals';
import { formatFinding } from '#model/reports/findings.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { problemsOf } from '../../../infra/cli/status/problems/findProblems.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { createCluster, expectAtRest, readVersions } from '../maintenance/maintainedCluster.ts';
import { listAdvisedStarts } from '../support/advisedStarts.ts';
import { succeeds } from '../support/cluster.ts';
import { readStatusHere } from '../support/console.ts';
import { upgrade } from '../support/executions.ts';
import { beforeState, brokenTask } from '../support/lambdas.ts';
import { breakRelease } from './breakRelease.ts';

const [old, to] = [latestPatch('3.5'), latestPatch('3.6')];

test('the advice of the status revives two of three members, which keep their data', async () => {
  const cluster = await createCluster({}, { etcd: old });
  void beforeState(cluster.localAws, 'Upgrade member 3 of 3', () => brokenTask);
  expect(await upgrade(cluster, { to })).toMatchObject({ error: 'Broken' });
  const upgraded = (await cluster.members()).filter(({ status }) => status?.etcd.version === to);
  await write(upgraded[0]?.address ?? '', to, 'last', 'write');
  await Promise.all(upgraded.map((member) => breakRelease(cluster, member)));

  const [first] = problemsOf(await readStatusHere(cluster))
    .map(formatFinding)
    .flatMap(listAdvisedStarts);
  await succeeds(upgrade(cluster, first?.input ?? {}));

  expect(await readVersions(cluster)).toEqual([old, old, old]);
  for (const { address } of upgraded) expect(await read(address, old, 'last')).toBe('write');
  await expectAtRest(cluster);
});
