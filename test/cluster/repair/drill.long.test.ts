/** Drills with real processes, on the v2 API and on the v3 API. test/simulation/cases/health/drills.ts asserts the limits. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { signalProcesses } from '../../../infra/local/aws/ec2/processes.ts';
import { createdCluster, type TestCluster } from '../support/cluster.ts';
import { keepEndpoints, startCli } from '../support/commands.ts';
import { drillEnded, frozenProcesses, processesNamed, reportOfDrill, startFreeze } from '../support/drills.ts';
import { stop } from '../support/executions.ts';
import { settled } from '../support/group.ts';
import { lockOf } from '../support/record.ts';

describe.each(['2.3.8', latestPatch('3.5')])('etcd %s', (etcd) => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await createdCluster({ members: 3, etcd });
    keepEndpoints(cluster);
  });
  afterAll(() => cluster?.close());

  test('a crash kills the leader once', async () => {
    const { member } = await reportOfDrill(cluster, { failure: 'crash' });
    const crashed = (await settled(cluster, 3)).filter(({ status }) => status?.etcd.crashes !== 0);
    expect(crashed).toMatchObject([{ instanceId: member, status: { etcd: { crashes: 1 } } }]);
  });

  test('the timer ends a freeze whose other process is killed', async () => {
    const members = await settled(cluster, 3);
    const execution = await startFreeze(cluster, 90);
    for (const { instanceId } of members) signalProcesses(processesNamed(cluster, instanceId, ['freezer']), 'SIGKILL');
    expect((await drillEnded(cluster, execution)).cause).toContain('the freeze ended early');
    expect(frozenProcesses(cluster)).toEqual([]);
  });

  test('a freeze ends although its execution is stopped, and status shows the lock as free', async () => {
    const execution = await startFreeze(cluster, 10);
    await stop(cluster, execution);
    await settled(cluster, 3);
    expect([frozenProcesses(cluster), (await lockOf(cluster))?.holder]).toEqual([[], execution]);
    const { stdout } = await startCli(cluster, 'status').ended;
    expect(stdout).toMatch(/^\s*lock:? +free$/im);
    expect(stdout).not.toContain('lock-held');
  });
});
