/** In an update, a link closes while one agent still runs 1.4, which probes no port. Three members in one region. */
import { expect } from '@jest/globals';
import { peerPort } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { onTestFinished, testIf } from '../../jest/lifecycle.ts';
import { createdCluster, prepareTestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, startCli } from '../support/commands.ts';
import { leaderFirst, settled } from '../support/group.ts';
import { expectLeasesAtAll } from '../support/leases.ts';
import { readBrokenLinks } from '../support/linkStatus.ts';
import { assemblyOf, git, lastOfOneFour } from '../support/olderSources.ts';
import { closePort } from '../support/regionOutages.ts';

const etcd = latestPatch('3.5');
const options = { members: 3, etcd, tls: true, links: true };

testIf(git('cat-file', '-t', lastOfOneFour) === 'commit')('the leadership moves beside an older agent', async () => {
  const cluster = await createdCluster({ ...options, assembly: assemblyOf(lastOfOneFour, { etcdVersion: etcd }) });
  onTestFinished(cluster.close);
  const [leader, follower, older] = leaderFirst(await settled(cluster, 3));
  const listProbing = async () =>
    (await cluster.members()).flatMap(({ instanceId, status }) => (status?.peerPorts ? instanceId : [])).sort();
  keepEndpoints(cluster);
  const paused = await startCli(cluster, 'pause', '--instance', older.instanceId, '--reason', 'stays on 1.4').ended;
  expect(paused).toMatchObject({ code: 0 });
  await deployCluster(cluster.localAws, await prepareTestCluster(options));
  const updated = [leader.instanceId, follower.instanceId].sort();
  await within(120_000, 'two updated agents', async () => (await listProbing()).join() === updated.join());

  await closePort(cluster, follower.instanceId, leader.instanceId, peerPort);
  await within(90_000, 'the link in the status', async () => (await readBrokenLinks(cluster)).length > 0);
  await within(90_000, 'writes and leases at all members', () => expectLeasesAtAll(cluster, etcd));
  await expectLeasesAtAll(cluster, etcd, 45_000);
  expect(await readBrokenLinks(cluster)).toEqual([
    { from: follower.instanceId, to: leader.instanceId, isOneWay: true, isHarmful: false },
  ]);
  expect(await listProbing()).toEqual(updated);
});
