/** A revocation in a cluster of three without auth, through each operation. The tests build on each other. */
import { X509Certificate } from 'node:crypto';
import { readFileSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import { archived, etcd } from '../support/archive.ts';
import { deployGeneration } from '../support/authority.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, eventually, succeeds, type TestCluster } from '../support/cluster.ts';
import { keepEndpoints, startCli } from '../support/commands.ts';
import { recovered, rotateAuthority, runRotation, upgrade } from '../support/executions.ts';
import { settled } from '../support/group.ts';
import { layoutOf } from '../support/instanceFiles.ts';
import { awaitCleanStatus, expectWatchesEnded, isServed, watchEverywhere } from './access.ts';

const options = { members: 3, etcd, tls: true } as const;

let cluster: TestCluster;
let lost: TlsIdentity;
let team: TlsIdentity;
let beforeRevocation: string;

beforeAll(async () => {
  cluster = await createdCluster(options);
  keepEndpoints(cluster);
  [lost, team] = [await clientIdentity(cluster, 'shop'), await clientIdentity(cluster, 'shop')];
});
afterAll(() => cluster?.close());

function readAgentPid(instanceId: string): number {
  return Number.parseInt(readFileSync(join(layoutOf(cluster, instanceId).run, 'agent.pid'), 'utf8'), 10);
}

async function expectLockedOut(): Promise<void> {
  await settled(cluster, 3, 300_000);
  expect(await isServed(cluster, team, 'get', 'a')).toEqual([true, true, true]);
  expect(await isServed(cluster, lost, 'get', 'a')).toEqual([false, false, false]);
}

test('the command asks first, and then ends the watches of the key, also while the agents are paused', async () => {
  const ended = await watchEverywhere(cluster, lost, 'a');
  const kept = await watchEverywhere(cluster, team, 'a');
  beforeRevocation = await archived(cluster);
  const revoke = ['--revoke', new X509Certificate(lost.certificate).serialNumber];
  expect(await startCli(cluster, 'client-certificate', ...revoke).ended).toMatchObject({ code: 2 });
  expect(await startCli(cluster, 'pause', '--reason', 'test').ended).toMatchObject({ code: 0 });
  expect(await startCli(cluster, 'client-certificate', ...revoke, '--yes').ended).toMatchObject({ code: 0 });
  await expectWatchesEnded(cluster, 'a', { ended, kept });
  await expectLockedOut();
  expect(await startCli(cluster, 'resume').ended).toMatchObject({ code: 0 });
});

test('while a host hangs, the others refuse a key without a restart, and the command names that host', async () => {
  const second = await clientIdentity(cluster, 'second');
  const members = await cluster.members();
  const hanging = members.findIndex(({ status }) => !status?.member?.isLeader);
  const { instanceId = '', status } = members[hanging] ?? {};
  const pids = [readAgentPid(instanceId), Number(status?.etcd.pid)];
  const others = members.filter((one) => one.instanceId !== instanceId).map((one) => one.status?.etcd.pid);
  const revoke = () => startCli(cluster, 'client-certificate', '--revoke', 'second', '--yes', '--json').ended;
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  try {
    const { code, stdout } = await revoke();
    expect([code, JSON.parse(stdout)]).toMatchObject([1, { stillAccepting: [], unknown: [instanceId] }]);
    expect(await isServed(cluster, team, 'get', 'a')).toEqual([true, true, true].with(hanging, false));
    expect(await isServed(cluster, second, 'get', 'a')).toEqual([false, false, false]);
    for (const pid of others) process.kill(Number(pid), 0);
  } finally {
    for (const pid of pids) process.kill(pid, 'SIGCONT');
  }
  expect(await revoke()).toMatchObject({ code: 0 });
  expect(await isServed(cluster, second, 'get', 'a')).toEqual([false, false, false]);
  await awaitCleanStatus(cluster);
});

test.each([
  ['cut short', (file: string) => truncateSync(file, 20)],
  ['missing', (file: string) => rmSync(file)],
])('a member whose agent and etcd die with a list that is %s serves the other clients again', async (_, damage) => {
  const { instanceId = '', status } = (await cluster.members()).at(-1) ?? {};
  for (const pid of [readAgentPid(instanceId), Number(status?.etcd.pid)]) process.kill(pid, 'SIGKILL');
  damage(join(layoutOf(cluster, instanceId).tls, 'revoked.crl'));
  await eventually('all members', async () => (await isServed(cluster, team, 'get', 'a')).every(Boolean), 120_000);
  await expectLockedOut();
});

test('an upgrade keeps the key locked out', async () => {
  await succeeds(upgrade(cluster, { to: latestPatch('3.6') }));
  await expectLockedOut();
});

test('new members refuse the key from their first start', async () => {
  await succeeds(runRotation(cluster, { reason: 'test' }));
  await expectLockedOut();
  expect((await cluster.members()).map(({ status }) => status?.etcd.starts)).toEqual([1, 1, 1]);
});

test('a recovery to a time before the revocation keeps the key locked out', async () => {
  await recovered(cluster, { to: beforeRevocation, confirm: 'etcd' });
  await expectLockedOut();
  await awaitCleanStatus(cluster);
});

test('a rotation of the authority does not wait for the revoked certificate, and never lets it in', async () => {
  await deployGeneration(cluster, options, 2);
  const { output = '{}' } = await succeeds(rotateAuthority(cluster, {}));
  expect(output).not.toContain(new X509Certificate(lost.certificate).serialNumber.toLowerCase());
  await expectLockedOut();
  await succeeds(rotateAuthority(cluster, { sign: 'now', drop: 'now' }));
  const renewed = await clientIdentity(cluster, 'shop');
  expect(await isServed(cluster, renewed, 'get', 'a')).toEqual([true, true, true]);
  expect(await isServed(cluster, { ...lost, authorities: renewed.authorities }, 'get', 'a')).not.toContain(true);
});
