/** An execution that has halted under 2.0 has only sentences. The commands still show its ways out, and they work. */

import { expect, test } from '@jest/globals';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { createdCluster, prepareTestCluster } from '../support/cluster.ts';
import { keepEndpoints, startCli } from '../support/commands.ts';
import { startUpgrade } from '../support/executions.ts';
import { beforeState, brokenTask } from '../support/lambdas.ts';
import { assemblyOf, lastOfTwoZero } from '../support/olderSources.ts';
import { awaitRestartsForList } from '../support/restartsForList.ts';
import { expectUpgraded } from '../support/upgrade.ts';

const options = { members: 3, etcd: '3.5.31', tls: true };
const to = '3.5.36';

test('an upgrade that 2.0 has halted shows its ways out before and after the update, is stopped, and resumes', async () => {
  const update = await prepareTestCluster(options);
  const assembly = assemblyOf(lastOfTwoZero, { etcdVersion: options.etcd });
  const cluster = await createdCluster({ ...options, assembly });
  onTestFinished(cluster.close);
  keepEndpoints(cluster);
  void beforeState(cluster.localAws, 'Upgrade member 2 of 3', () => brokenTask);
  const execution = await startUpgrade(cluster, { to });
  expect(await cluster.ended(execution)).toMatchObject({ error: 'Broken' });
  const ways = /upgrade .*--resume\n(.*\n)*.*upgrade .*--abandon\n/;

  for (const change of [async () => {}, () => deployCluster(cluster.localAws, update)]) {
    await change();
    const watched = await startCli(cluster, 'upgrade', '--watch', execution).ended;
    expect([watched.code, watched.stdout]).toEqual([1, expect.stringMatching(/Error +Broken/)]);
    expect(watched.stdout).toMatch(ways);
    expect((await startCli(cluster, 'status').ended).stdout).toMatch(ways);
  }

  const paused = startCli(cluster, 'upgrade', '--resume', '--pause-between-members', '600');
  await paused.printed(new RegExp(`runs ${to}`));
  const stopped = await startCli(cluster, 'upgrade', '--stop').ended;
  expect([stopped.code, stopped.stdout]).toEqual([0, expect.stringMatching(ways)]);
  expect((await paused.ended).code).toBe(1);

  const resumed = await startCli(cluster, 'upgrade', '--resume', '--pause-between-members', '0').ended;
  expect([resumed.code, resumed.text]).toEqual([0, expect.stringContaining('Upgraded')]);
  await awaitRestartsForList(cluster);
  await expectUpgraded(cluster, to, 3);
});
