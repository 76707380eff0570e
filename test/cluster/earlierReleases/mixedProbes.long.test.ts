/** In an update, a link closes while one agent still runs 2.0. Three members in one region. */
import { fail } from 'node:assert';
import { expect } from '@jest/globals';
import { peerPort } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { onTestFinished, testIf } from '../../jest/lifecycle.ts';
import { createdCluster, prepareTestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, startCli } from '../support/commands.ts';
import { electLeader, leaderFirst, settled } from '../support/group.ts';
import { expectLeasesAtAll } from '../support/leases.ts';
import { readBrokenLinks } from '../support/linkStatus.ts';
import { assemblyOf, git, lastOfTwoZero } from '../support/olderSources.ts';
import { closePort } from '../support/regionOutages.ts';
import { awaitRestartsForList } from '../support/restartsForList.ts';

const etcd = latestPatch('3.5');
const options = { members: 3, etcd, tls: true, links: true };

testIf(git('cat-file', '-t', lastOfTwoZero) === 'commit')('the leadership moves beside an older agent', async () => {
  const cluster = await createdCluster({ ...options, assembly: assemblyOf(lastOfTwoZero, { etcdVersion: etcd }) });
  onTestFinished(cluster.close);
  const [, , older] = leaderFirst(await settled(cluster, 3));
  const listOlder = async () =>
    (await cluster.members()).flatMap(({ instanceId, status }) =>
      status?.agentVersion === older.status?.agentVersion ? instanceId : [],
    );
  keepEndpoints(cluster);
  const paused = await startCli(cluster, 'pause', '--instance', older.instanceId, '--reason', 'stays on 2.0').ended;
  expect(paused).toMatchObject({ code: 0 });
  await deployCluster(cluster.localAws, await prepareTestCluster(options));
  await awaitRestartsForList(cluster, older.instanceId);
  await electLeader(cluster, ({ instanceId }) => instanceId !== older.instanceId);
  const [leader, ...others] = leaderFirst(await settled(cluster, 3));
  const follower = others.find(({ instanceId }) => instanceId !== older.instanceId) ?? fail();

  await closePort(cluster, follower.instanceId, leader.instanceId, peerPort);
  await within(90_000, 'the link in the status', async () => (await readBrokenLinks(cluster)).length > 0);
  await within(90_000, 'writes and leases at all members', () => expectLeasesAtAll(cluster, etcd));
  await expectLeasesAtAll(cluster, etcd, 45_000);
  expect(await readBrokenLinks(cluster)).toEqual([
    { from: follower.instanceId, to: leader.instanceId, isOneWay: true, isHarmful: false },
  ]);
  expect(await listOlder()).toEqual([older.instanceId]);
});
