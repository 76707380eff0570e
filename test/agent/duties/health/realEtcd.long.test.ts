/** What the diagnosis and the alarm for a lost quorum believe about real etcd. */
import { execFileSync, spawn } from 'node:child_process';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { clientPort, peerUrl } from '#model/dns/addresses.ts';
import { buildEtcdArguments } from '#model/process/arguments.ts';
import { answersReads } from '#model/rules/health.ts';
import { forgetsLeader } from '#model/versions/lostLeader.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { putKey } from '../../../../agent/clients/etcd/etcdKeys.ts';
import { observe } from '../../../../agent/duties/runtime/view/observe.ts';
import { readDatabaseWriteMs, readHeldConnections } from '../../../../agent/host/vitalSigns.ts';
import { resolveEtcd } from '../../../../infra/local/etcd/resolve.ts';
import { eventually, within } from '../../../cluster/support/cluster.ts';
import { newFolder } from '../../../folders.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { partly } from '../../../partly.ts';

async function startMembers(version: string, addresses: readonly string[], mostFiles = 4_096) {
  const binary = await resolveEtcd(version);
  const members = addresses.map((address, at) => ({ name: `i-${at}`, peerUrl: peerUrl(address) }));
  return addresses.map((address, at) => {
    const [name, dataDir] = [`i-${at}`, `${newFolder()}/data`];
    const spec = { name, version, dataDir, address, members, clusterToken: 'test', clusterState: 'new' } as const;
    const child = spawn('prlimit', [`--nofile=${mostFiles}`, binary, ...buildEtcdArguments(spec)], { stdio: 'ignore' });
    onTestFinished(() => void child.kill('SIGKILL'));
    const pid = child.pid ?? Number.NaN;
    const look = () =>
      observe(partly({ instanceId: name, address }), partly({ version, pid }), { refusesTls: async () => false });
    return { address, dataDir, pid, look };
  });
}

test.each([
  ['2.3.8', 31],
  ['3.0.17', 34],
  ['3.4.15', 37],
  [latestPatch('3.7'), 40],
])('the last member of %s counts as having no leader', async (version, first) => {
  const members = await startMembers(
    version,
    [0, 1, 2].map((at) => `127.0.77.${first + at}`),
  );
  const leaderAt = await eventually('a leader', async () => {
    const seen = await Promise.all(members.map(({ look }) => look()));
    const at = seen.findIndex(({ member }) => member?.isLeader);
    return at >= 0 && seen.every(({ status }) => answersReads(status)) ? String(at) : null;
  });
  const survivor = members[Number(leaderAt)];
  for (const { pid } of members.filter((one) => one !== survivor)) execFileSync('kill', ['-STOP', String(pid)]);
  const seen = await eventually('the loss', async () => {
    await sleep(5_000);
    const now = await survivor?.look();
    return now && !answersReads(now.status) && (!forgetsLeader(version) || now.status.leaderId === null) && now;
  });
  // The simulation's model has the same answer.
  if (version === '2.3.8') expect(seen.member?.leaderId).toBe(seen.member?.id);
});

test('etcd stops accepting connections before it lacks descriptors, and its file shows that it still writes', async () => {
  const [member] = await startMembers(latestPatch('3.5'), ['127.0.77.50'], 500);
  const { address = '', dataDir = '', pid = 0, look } = member ?? {};
  const serves = async () => (await look?.())?.status.readAndWrite.ok;
  await eventually('the start', serves);
  expect(await readHeldConnections(pid)).toBeNull();
  const write = () => putKey({ address, version: latestPatch('3.5') }, { key: 'a2VwdA==' });
  await write();
  for (let count = 0; count < 360; count++) {
    const socket = connect({ host: address, port: clientPort, localAddress: '127.0.77.51' }).on('error', () => {});
    onTestFinished(() => void socket.destroy());
  }
  const held = await eventually('the held connections', () => readHeldConnections(pid));
  expect(held.hosts[0]?.address).toBe('127.0.77.51');
  expect(await serves()).toBe(false);
  const before = await readDatabaseWriteMs(dataDir);
  await write();
  await within(20_000, 'the commit', async () => (await readDatabaseWriteMs(dataDir)) > before);
});
