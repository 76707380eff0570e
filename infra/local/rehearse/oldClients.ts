/** The clients of an old cluster. They resolve its name `etcd-server` whenever the previous answer has expired. */
import { setTimeout as sleep } from 'node:timers/promises';
import { attempts } from '../../../agent/host/poll.ts';
import type { LocalAws } from '../aws/localAws.ts';
import { oldNames } from '../aws/predecessor/stack.ts';
import { type Clients, clientVersionAt } from './clients.ts';
import { resolverOf } from './discovery.ts';
import { readFolder } from './kv.ts';
import { loadFolder, startLoad } from './load.ts';

const timeoutMs = 30_000;
const pauseMs = 1_000;

/**
 * `stop` reads the keys from every member that the name has then.
 * @param etcd X.Y.Z of the old cluster
 */
export async function startOldClients(localAws: LocalAws, etcd: string, everyMs: number): Promise<Clients> {
  const resolver = resolverOf(localAws.services.dns);
  const version = clientVersionAt(etcd);
  const stopping = new AbortController();

  async function resolve() {
    const records = await resolver.resolve4(`etcd-server.${oldNames.domain}`, { ttl: true });
    return { addresses: records.map(({ address }) => address), version, ttlMs: (records[0]?.ttl ?? 1) * 1_000 };
  }

  /** Returns the keys of each member; null if one does not answer in time. An election can outlast the operation. */
  async function readAll() {
    for await (const _ of attempts({ everyMs: pauseMs, withinMs: 2 * timeoutMs, isStrict: true })) {
      const reads = (await resolve()).addresses.map((address) => readFolder(address, version, loadFolder, timeoutMs));
      const stored = await Promise.all(reads).catch(() => null);
      if (stored !== null) return stored;
    }
    return null;
  }

  let target = await resolve();
  const load = await startLoad({ target, everyMs });
  void (async () => {
    while (await sleep(target.ttlMs, true, stopping).catch(() => false)) {
      target = await resolve().catch(() => target);
      void load.aim(target);
    }
  })();
  return {
    state: load.state,
    async stop() {
      stopping.abort();
      const result = await load.stop();
      const stored = await readAll();
      const lost = stored && result.acknowledged.filter((key) => stored.some((keys) => keys.get(key) !== key));
      return { ...result, lost };
    },
  };
}
