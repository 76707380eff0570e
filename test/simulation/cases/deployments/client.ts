/** A client that keeps the endpoints and the certificate that it got first, and writes a new key every second. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'expect';
import { handshakeWith } from '../../../../agent/clients/etcd/etcdHandshake.ts';
import { readFolder, write } from '../../../../infra/local/rehearse/kv.ts';
import type { TestCluster } from '../../../cluster/support/cluster.ts';
import { until } from '../schedules/waits.ts';
import { firstRelease } from './plan.ts';

export interface FirstClient {
  /** Stops it. Fails if it was locked out, or if one of its endpoints lacks an acknowledged write. */
  judge(): Promise<void>;
}

const timeoutMs = 1_000;
/** A write can fail while the leadership moves. */
const mostFailuresInRow = 1;

export async function startFirstClient({ localAws, outputs, identity }: TestCluster): Promise<FirstClient> {
  const hosts = (outputs.ClientEndpoints ?? '').split(',').map((url) => new URL(url).hostname);
  const acknowledged: string[] = [];
  const lockouts: string[] = [];
  let isStopped = false;

  /** Returns the address of an endpoint. Simulated connections check the authority, but not the name. */
  async function connect(host: string): Promise<string> {
    const [address] = localAws.services.dns.addressesOf(host);
    if (address === undefined) throw new Error(`${host} has no address`);
    const handshake = identity && (await handshakeWith(address, identity, timeoutMs));
    if (!handshake?.names.includes(host)) throw new Error(`${address} shows no trusted certificate for ${host}`);
    return address;
  }

  /** Returns the errors of all endpoints; null if one has acknowledged the write. */
  async function put(key: string): Promise<string | null> {
    const errors: unknown[] = [];
    for (const host of hosts)
      try {
        await write(await connect(host), firstRelease, key, 'value', timeoutMs);
        acknowledged.push(key);
        return null;
      } catch (error) {
        errors.push(error);
      }
    return errors.join('; ');
  }

  async function keepWriting(): Promise<void> {
    for (let [count, failures] = [0, 0]; !isStopped; await sleep(1_000)) {
      const errors = await put(`client/${++count}`);
      failures = errors === null ? 0 : failures + 1;
      if (failures > mostFailuresInRow) lockouts.push(`${new Date().toISOString()}: ${errors}`);
    }
  }

  await until(() => put('client/0'));
  const writing = keepWriting();
  return {
    async judge() {
      isStopped = true;
      await writing;
      expect(lockouts.slice(0, 3)).toEqual([]);
      for (const host of hosts) {
        const stored = await readFolder(await connect(host), firstRelease, 'client');
        expect(acknowledged.filter((key) => !stored.has(key))).toEqual([]);
      }
    },
  };
}
