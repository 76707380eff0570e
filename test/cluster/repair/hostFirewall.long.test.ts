/** A real firewall drops all connections to one member's peer port, also those of its own agent. */
import { execFileSync } from 'node:child_process';
import { expect } from '@jest/globals';
import { peerPort } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { createEtcdMembership } from '../../../agent/clients/etcd/etcdMembership.ts';
import { releaseArchive } from '../../../infra/local/etcd/archive.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { requireProgram } from '../../packages.ts';
import { listAlarms } from '../support/alarms.ts';
import { createdCluster, statusOf, within } from '../support/cluster.ts';
import { expectLeasesAtAll } from '../support/leases.ts';
import { awaitLinkStatus } from '../support/linkStatus.ts';
import { testInOwnNetwork } from '../support/ownNetwork.ts';

const etcd = latestPatch('3.6');
// While this process still reaches the internet.
await releaseArchive(etcd);
requireProgram('nft', 'the test of a firewall', 'nftables');

/** Returns the function that opens the port again. */
function dropConnections(address: string): () => void {
  const rule = `ip daddr ${address} tcp dport ${peerPort} drop`;
  execFileSync('nft', ['-f', '-'], {
    input: `table ip host { chain input { type filter hook input priority 0; ${rule}; }; }`,
  });
  return () => void execFileSync('nft', ['delete', 'table', 'ip', 'host']);
}

async function leadBehindFirewall(): Promise<void> {
  const cluster = await createdCluster({ members: 3, etcd, tls: true });
  onTestFinished(() => cluster.close());
  const members = await cluster.members();
  const victim = members.find(({ status }) => status?.member?.isLeader === false);
  const { pid } = victim?.status?.etcd ?? {};
  if (victim === undefined || !pid) throw new Error('the cluster has no follower');

  const openPort = dropConnections(victim.address);
  process.kill(pid, 'SIGKILL');
  await within(120_000, 'the return of the member over its own connections', async () => {
    const status = await statusOf(victim.address);
    return status?.etcd.pid !== pid && status?.answersReads;
  });
  const closedLinks = members
    .filter((one) => one !== victim)
    .map((one) => [one.instanceId, victim.instanceId] as const);
  await awaitLinkStatus(cluster, closedLinks);

  const isLeading = async () => (await statusOf(victim.address))?.member?.isLeader;
  const leader = (await cluster.members()).find(({ status }) => status?.member?.isLeader);
  const membership = createEtcdMembership({ address: leader?.address ?? '', version: etcd, timeoutMs: 7_000 });
  await membership.moveLeader(victim.status?.member?.id ?? '');
  await within(120_000, 'writes and leases at all members', () => expectLeasesAtAll(cluster, etcd, 20_000));
  expect(await isLeading()).toBe(false);
  await within(360_000, 'the alarm', async () => listAlarms(cluster).includes('BrokenLink'));

  openPort();
  await awaitLinkStatus(cluster, []);
}

testInOwnNetwork(
  import.meta.filename,
  [],
  'a member behind a firewall on its host is named, and does not keep the leadership',
  leadBehindFirewall,
);
