/** A client that knows the address of every instance at once, without DNS, and writes there in a loop. */
import { setTimeout as sleep } from 'node:timers/promises';
import { callEtcd } from '../../../agent/clients/etcd/etcdCall.ts';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import { etcd as version } from './archive.ts';
import { allInstances, eventually, type TestCluster } from './cluster.ts';

const pauseMs = 20;

export const denied = 'etcdserver: permission denied';

/**
 * Returns a function that waits until each current instance has answered, stops the writes, and returns the different
 * answers of etcd: `ok`, or its error. Connections that fail are left out.
 */
export function keepWritingAs(cluster: TestCluster, identity: TlsIdentity, key: string): () => Promise<string[]> {
  const answers = new Set<string>();
  const answered = new Set<string>();
  let isWriting = true;

  async function put({ instanceId, address }: { instanceId: string; address: string }): Promise<void> {
    const body = { key: Buffer.from(key).toString('base64') };
    const call = { address, version, path: '/kv/put', body, credentials: { identity }, timeoutMs: 10_000 };
    const answer = await callEtcd(call).catch(() => null);
    const { code = 0, message = 'ok' } = JSON.parse(answer?.body ?? '{}');
    // gRPC's CANCELLED and UNAVAILABLE: the member starts or stops.
    if (answer === null || [1, 14].includes(code) || /stopped/.test(message)) return;
    answers.add(message);
    answered.add(instanceId);
  }

  const ended = (async () => {
    for (; isWriting && !cluster.closing.aborted; await sleep(pauseMs))
      await Promise.all((await allInstances(cluster)).map(put));
  })();
  return async () => {
    await eventually('an answer of each member', async () =>
      (await cluster.members()).every(({ instanceId }) => answered.has(instanceId)),
    );
    isWriting = false;
    await ended;
    return [...answers];
  };
}
