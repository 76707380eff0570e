/** Clients of the v2 API, and the health checks of a load balancer. */
import { setTimeout as sleep } from 'node:timers/promises';
import { exchangeWithEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import type { TestCluster } from './cluster.ts';
import { addressesOf } from './traffic.ts';

const timeoutMs = 3_000;

/** Returns the status of a request for a v2 key; 0 if the member does not answer. */
export async function sendV2(address: string, method: string, keyAndQuery: string): Promise<number> {
  const answer = await exchangeWithEtcd({ address, method, path: `/v2/keys${keyAndQuery}`, timeoutMs }).catch(
    () => null,
  );
  return answer?.status ?? 0;
}

/** Returns for each member whether it serves the v2 API. The request is not one that etcd counts. */
export async function servesV2(cluster: TestCluster): Promise<readonly boolean[]> {
  const ask = (address: string) => exchangeWithEtcd({ address, method: 'GET', path: '/v2/stats/self', timeoutMs });
  return (await Promise.all((await addressesOf(cluster)).map(ask))).map(({ status }) => status === 200);
}

export interface Repeating {
  /** Returns how many requests have succeeded. */
  stop(): Promise<number>;
}

/** Sends a request to every member again and again, until it is stopped or the cluster is closed. */
export function repeatAtAll(
  cluster: TestCluster,
  everyMs: number,
  send: (address: string) => Promise<boolean>,
): Repeating {
  let [isStopped, succeeded] = [false, 0];
  const running = (async () => {
    while (!isStopped && !cluster.closing.aborted) {
      const addresses = await addressesOf(cluster);
      const results = await Promise.all(addresses.map((address) => send(address).catch(() => false)));
      succeeded += results.filter(Boolean).length;
      await sleep(everyMs);
    }
  })().catch(() => undefined);
  return {
    async stop() {
      isStopped = true;
      await running;
      return succeeded;
    },
  };
}

export function checkHealthAtAll(cluster: TestCluster, everyMs = 500): Repeating {
  return repeatAtAll(cluster, everyMs, async (address) => {
    return (await exchangeWithEtcd({ address, method: 'GET', path: '/health', timeoutMs })).status === 200;
  });
}

/** Writes a key every 10 s, as Patroni renews its own. */
export function renewV2Key(cluster: TestCluster, key: string): Repeating {
  return repeatAtAll(cluster, 10_000, async (address) =>
    [200, 201].includes(await sendV2(address, 'PUT', `${key}?value=1`)),
  );
}
