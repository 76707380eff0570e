/** The probe of the peer port against real etcd. Each agent sends it a few times a minute, so etcd must not log it. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from '@jest/globals';
import { peerUrl } from '#model/dns/addresses.ts';
import { buildEtcdArguments } from '#model/process/arguments.ts';
import { probePeerPort } from '../../../../agent/clients/etcd/etcdPeerPort.ts';
import { resolveEtcd } from '../../../../infra/local/etcd/resolve.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { kill } from '../../../cluster/support/commands.ts';
import { memberAt } from '../../../cluster/support/tlsMembers.ts';
import { ladder, started } from '../../../etcdVersions.ts';
import { newFolder } from '../../../folders.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { ownAddress } from '../../../loopback.ts';
import { createTestAuthority } from '../../../tasks/certificates/testAuthority.ts';

const timeoutMs = 5_000;
const probes = 20;

/** Starts one of two members. It has no quorum, like a member that is cut off. */
async function startWithoutQuorum(version: string, isSecure: boolean) {
  const [folder, authority] = [newFolder(), await createTestAuthority()];
  const { instanceId: name, address, files } = await memberAt(folder, 1, authority);
  const url = peerUrl(address, isSecure);
  const members = [
    { name, peerUrl: url },
    { name: 'absent', peerUrl: peerUrl(ownAddress(2), isSecure) },
  ];
  const spec = { name, version, address, dataDir: join(folder, 'data'), members, clusterToken: 'test' };
  const args = buildEtcdArguments({ ...spec, clusterState: 'new', ...(isSecure && { tls: files }) });
  const child = spawn(await resolveEtcd(version), args, { cwd: folder });
  onTestFinished(() => kill(child));
  let log = '';
  for (const output of [child.stdout, child.stderr]) output.on('data', (text) => (log += text));
  // etcd compares a peer's certificate with the address from which it connects.
  const prober = { instanceId: 'i-00000009', address: '127.0.0.1', domain: 'etcd.etcd.internal' };
  const identity = { ...(await authority.issue('peer', prober)), authorities: readFileSync(files.trusted, 'utf8') };
  return { child, readLog: () => log, probe: () => probePeerPort(url, isSecure ? identity : null, timeoutMs) };
}

describe.each(started('2.0.0', '2.0.5', '2.1.1', ...ladder))('etcd %s', (version) => {
  test.each([false, true])('answers without a quorum, and logs no probe; TLS: %s', async (isSecure) => {
    const { child, readLog, probe } = await startWithoutQuorum(version, isSecure);
    await eventually('an answer', () => probe().then(() => true));
    const before = readLog().length;
    for (let sent = 0; sent < probes; sent++) await probe();
    await sleep(200);
    // The other lines are about its start, and about the absent member.
    const lines = readLog().slice(before).split('\n');
    expect(lines.filter((line) => /127\.0\.0\.1:\d{5}|rejected|handshake|\/version/i.test(line))).toEqual([]);
    await kill(child);
    await expect(probe()).rejects.toThrow();
  });
});
