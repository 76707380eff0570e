/** A client at each member that writes, and renews a lease. */
import { setTimeout as sleep } from 'node:timers/promises';
import { exchangeWithEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import { write } from '../../../infra/local/rehearse/kv.ts';
import type { TestCluster } from './cluster.ts';

/** As Kubernetes has for its API servers. */
const leaseSeconds = 15;
const timeoutMs = 5_000;
const renewEveryMs = 2_000;

interface LeaseAnswer {
  readonly ID?: string;
  readonly result?: { readonly TTL?: string };
}

async function callLease(address: string, method: string, input: object): Promise<LeaseAnswer> {
  const request = { address, method: 'POST', path: `/v3/lease/${method}`, body: JSON.stringify(input), timeoutMs };
  return JSON.parse((await exchangeWithEtcd(request)).body);
}

/** Single requests may fail, as with real clients. A lease that has expired cannot be renewed again. */
async function holdLease(address: string, version: string, forMs: number): Promise<void> {
  const { ID } = await callLease(address, 'grant', { TTL: leaseSeconds });
  async function renew(): Promise<void> {
    const answer = await callLease(address, 'keepalive', { ID });
    if (answer.result?.TTL === undefined) throw new Error(`no renewal at ${address}: ${JSON.stringify(answer)}`);
  }
  for (const untilMs = Date.now() + forMs; Date.now() < untilMs; await sleep(renewEveryMs))
    await renew().catch(() => undefined);
  await renew();
  await write(address, version, 'held', address, timeoutMs);
}

/** Throws unless every member takes a write, and keeps a lease alive for this long. */
export async function expectLeasesAtAll(cluster: TestCluster, version: string, forMs = 0): Promise<true> {
  await Promise.all((await cluster.members()).map(({ address }) => holdLease(address, version, forMs)));
  return true;
}
