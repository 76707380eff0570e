/** What clients can read, as etcdctl shows it. This process is `app1`, an administrator. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from '@jest/globals';
import { callEtcd } from '../../../agent/clients/etcd/etcdCall.ts';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import { resolveEtcdctl } from '../../../infra/local/etcd/resolve.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { etcd } from '../support/archive.ts';
import { eventually, type TestCluster, within } from '../support/cluster.ts';
import { kill, problemsNow, startCommand } from '../support/commands.ts';
import { etcdctlAs, etcdctlFlags } from '../support/etcdctl.ts';
import { lockOf, putItem } from '../support/record.ts';
import { addressesOf } from '../support/traffic.ts';

export async function asAdmin(cluster: TestCluster, ...args: readonly string[]): Promise<string> {
  const [address = ''] = await addressesOf(cluster);
  return (await etcdctlAs(address, cluster.identity as TlsIdentity))(...args);
}

/** Returns whether each member serves a request of this client on a new connection. */
export async function isServed(cluster: TestCluster, identity: TlsIdentity, ...request: readonly string[]) {
  const answers = (await addressesOf(cluster)).map(async (address) =>
    (await etcdctlAs(address, identity))(...request).then(
      () => true,
      () => false,
    ),
  );
  return Promise.all(answers);
}

/** Opens a watch at each member, and waits until all get values. Returns a function that returns their outputs. */
export async function watchEverywhere(cluster: TestCluster, identity: TlsIdentity, key: string) {
  const program = await resolveEtcdctl();
  const watches = (await addressesOf(cluster)).map((address) =>
    startCommand(program, [...etcdctlFlags(address, identity), 'watch', key]),
  );
  onTestFinished(async () => void (await Promise.all(watches.map(({ child }) => kill(child)))));
  const outputs = () => watches.map((watch) => watch.output());
  await eventually('open watches', async () => {
    await asAdmin(cluster, 'put', key, 'before');
    return outputs().every((output) => output.includes('before'));
  });
  return outputs;
}

export function awaitCleanStatus(cluster: TestCluster): Promise<unknown> {
  return within(600_000, 'no problem', async () => {
    const problems = await problemsNow(cluster);
    if (problems.length > 0) throw new Error(JSON.stringify(problems));
    return true;
  });
}

/**
 * Writes a value as soon as `status` finds no problem. Expects that the watches which keep their access get it, and
 * that the others do not.
 */
export async function expectWatchesEnded(
  cluster: TestCluster,
  key: string,
  { ended, kept }: Readonly<Record<'ended' | 'kept', () => readonly string[]>>,
): Promise<void> {
  await awaitCleanStatus(cluster);
  await asAdmin(cluster, 'put', key, 'secret');
  await eventually('the value', async () => kept().every((output) => output.includes('secret')));
  expect(ended().filter((output) => output.includes('secret'))).toEqual([]);
}

/** Takes the lock as a running operation does, so that no member restarts by itself. */
export async function holdLock(cluster: TestCluster): Promise<void> {
  const holder = `${cluster.outputs.RollingUpgradeArn?.replace(':stateMachine:', ':execution:')}:test`;
  const held = { holder, purpose: 'RollingUpgrade', leaseUntilMs: Date.now() + 3_600_000 };
  const token = ((await lockOf(cluster))?.token ?? 0) + 1;
  await putItem(cluster, { cluster: cluster.outputs.ClusterName, item: 'lock', token, ...held });
}

/**
 * Writes below `/shop/load/` to each member in turn. Returns a function that stops that, and expects that the cluster has
 * every acknowledged key.
 */
export async function keepWriting(cluster: TestCluster, identity: TlsIdentity): Promise<() => Promise<void>> {
  const addresses = await addressesOf(cluster);
  const acknowledged: string[] = [];
  let isWriting = true;
  const ended = (async () => {
    for (let count = 0; isWriting && !cluster.closing.aborted; count++, await sleep(50)) {
      const [key, address = ''] = [`/shop/load/${count}`, addresses[count % addresses.length]];
      const request = { address, version: etcd, path: '/kv/put', body: { key: btoa(key) }, timeoutMs: 5_000 };
      const answer = await callEtcd({ ...request, credentials: { identity } }).catch(() => null);
      if (answer?.status === 200) acknowledged.push(key);
    }
  })();
  return async () => {
    isWriting = false;
    await ended;
    const stored = new Set((await asAdmin(cluster, 'get', '--prefix', '/shop/load/', '--keys-only')).split('\n'));
    expect([acknowledged.length > 100, acknowledged.filter((key) => !stored.has(key))]).toEqual([true, []]);
  };
}
