/** An open-loop client that writes every few milliseconds, and retries a failed write on the next member. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from '@jest/globals';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { startOpenLoop } from '../../../infra/local/rehearse/openLoop.ts';
import type { TestCluster } from './cluster.ts';

export interface TrafficOptions {
  readonly cluster: TestCluster;
  /** X.Y.Z */
  readonly etcd: string;
  /** Called before each attempt. Default: the addresses of all instances. */
  readonly addresses?: () => readonly string[] | Promise<readonly string[]>;
  readonly everyMs?: number;
  /** Of the keys. A second run on one cluster needs its own, or the keys of the first would hide a loss. */
  readonly prefix?: string;
  /** Default: by the JSON gateway, which rejects this process's certificate while auth is on. */
  readonly put?: typeof write;
}

export interface TrafficResult {
  /** Keys of acknowledged writes; each value equals its key. */
  readonly acknowledged: readonly string[];
  /** Writes that no member accepted in time. */
  readonly failed: readonly string[];
}

export interface Traffic {
  readonly acknowledged: readonly string[];
  /** Waits for the pending writes. */
  stop(): Promise<TrafficResult>;
}

const attemptMs = 2_000;
const operationMs = 15_000;
const pauseMs = 50;

export function startTraffic({
  cluster,
  etcd,
  addresses = () => addressesOf(cluster),
  everyMs = 50,
  prefix = 'traffic',
  put = write,
}: TrafficOptions): Traffic {
  const acknowledged: string[] = [];
  const failed: string[] = [];

  async function operation(key: string, first: number): Promise<void> {
    const deadline = Date.now() + operationMs;
    let last = '';
    for (let attempt = 0; Date.now() < deadline && !cluster.closing.aborted; attempt++) {
      try {
        const all = await addresses();
        const address = all[(first + attempt) % all.length];
        if (address === undefined) throw new Error('there is no member');
        await put(address, etcd, key, key, attemptMs);
        acknowledged.push(key);
        return;
      } catch (error) {
        last = (error as Error).message;
        await sleep(pauseMs);
      }
    }
    failed.push(`${key}: ${last}`);
  }

  const pace = { everyMs, longestDelayMs: everyMs, signal: cluster.closing };
  const loop = startOpenLoop(pace, (number) => operation(`${prefix}-${number + 1}`, number + 1));
  return {
    acknowledged,
    async stop() {
      await loop.stop();
      return { acknowledged, failed };
    },
  };
}

export async function addressesOf({ localAws }: TestCluster): Promise<readonly string[]> {
  return (await localAws.instances()).map(({ address }) => address);
}

/** Stops the traffic. Expects that no write failed, and that each member has every acknowledged write. */
export async function expectNoLoss(
  traffic: Traffic,
  etcd: string,
  members: readonly { readonly address: string }[],
): Promise<void> {
  const result = await traffic.stop();
  expect(result.failed).toEqual([]);
  for (const { address } of members) expect(await lostAt(address, etcd, result)).toEqual([]);
}

/** Returns the acknowledged keys that this member does not have. */
export async function lostAt(address: string, etcd: string, { acknowledged }: TrafficResult): Promise<string[]> {
  const lost: string[] = [];
  for (let from = 0; from < acknowledged.length; from += 20) {
    const some = acknowledged.slice(from, from + 20);
    const values = await Promise.all(
      some.map((key) => read(address, etcd, key).catch((error: Error) => error.message)),
    );
    lost.push(...some.filter((key, index) => values[index] !== key));
  }
  return lost;
}
