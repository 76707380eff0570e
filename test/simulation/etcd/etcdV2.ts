/** The v2 API of the simulated etcd: keys, members and statistics. */

import { compareVersions } from '#model/versions/versions.ts';
import type { Timeline } from '../machinery/timeline.ts';
import type { EtcdDisk } from './etcdDisk.ts';
import { type EtcdRequests, Refused } from './etcdRequests.ts';
import type { V2Store } from './etcdV2Store.ts';

export interface V2Request {
  readonly method: string;
  readonly url: URL;
  readonly body: string;
}

export interface V2Answer {
  readonly status: number;
  readonly body?: object;
  readonly headers?: Readonly<Record<string, string>>;
}

export type V2Api = (disk: EtcdDisk, request: V2Request) => Promise<V2Answer>;

/** A quorum read is an entry of the log too (etcdserver: QGET). Older clusters leave it out, to keep the log short. */
export async function readThroughLog(requests: EtcdRequests, { node, version }: EtcdDisk): Promise<void> {
  await requests.quorum(node);
  if (compareVersions(version, '3.5.0') >= 0) requests.commit('v2');
}

export function createV2Api(requests: EtcdRequests, store: V2Store, timeline: Timeline): V2Api {
  /** By member and process. */
  const lastLeaders = new Map<string, string>();
  const membersAt = ({ node }: EtcdDisk) =>
    requests.listed(node).map(({ id, name, peerUrl }) => ({
      id,
      name,
      peerURLs: [peerUrl],
      clientURLs: name === '' ? [] : [peerUrl.replace('2380', '2379')],
    }));

  async function keys(disk: EtcdDisk, { method, url, body }: V2Request): Promise<V2Answer> {
    const path = keyOf(url);
    const reads = method === 'GET' || method === 'HEAD';
    // Without `quorum`, a member answers alone.
    if (!reads) await requests.quorum(disk.node);
    else if (url.searchParams.get('quorum') === 'true') await readThroughLog(requests, disk);
    const found = store.read(path, url.searchParams.get('recursive') === 'true');
    const form = Object.fromEntries(new URLSearchParams(`${url.searchParams}&${body}`));
    const { value = '', ttl } = form;
    const message = found && failedCondition(form, found.value);
    if (message !== null) return { status: 412, body: { message, cause: path } };
    if (ttl !== undefined)
      timeline.after(Number(ttl) * 1_000, () => store.read(path, false)?.value === value && store.remove(path));
    if (method === 'PUT') return put(path, value, found === null);
    if (method === 'DELETE') store.remove(path);
    if (!reads) requests.commit('v2');
    if (found === null) return { status: 404, body: { errorCode: 100, message: 'Key not found', cause: path } };
    const headers = { 'x-raft-index': String(disk.firstIndex + disk.last), 'x-raft-term': '1' };
    return { status: 200, headers, body: { action: reads ? 'get' : 'delete', node: found } };
  }

  /** Unlike etcd, it does not wait for an event that has not happened. */
  function readEvent(modifiedIndex: number): V2Answer {
    const key = store.changedAt(modifiedIndex);
    return key === undefined ? { status: 408 } : { status: 200, body: { node: { key, modifiedIndex } } };
  }

  function put(key: string, value: string, isNew: boolean): V2Answer {
    store.write(key, value);
    requests.commit('v2');
    return { status: isNew ? 201 : 200, body: { action: 'set', node: { key, value } } };
  }

  async function members(disk: EtcdDisk, { method, url, body }: V2Request): Promise<V2Answer> {
    if (method === 'GET') return { status: 200, body: { members: membersAt(disk) } };
    const id = url.pathname.split('/')[3] ?? '';
    const { peerURLs: [peerUrl = ''] = [] } = JSON.parse(body || '{}') as { peerURLs?: readonly string[] };
    if (method === 'POST') {
      const added = await requests.change(disk.node, { kind: 'add', peerUrl, learner: false });
      return { status: 201, body: { id: added, name: '', peerURLs: [peerUrl], clientURLs: [] } };
    }
    await requests.change(disk.node, method === 'PUT' ? { kind: 'update', id, peerUrl } : { kind: 'remove', id });
    return { status: 204 };
  }

  async function statistics({ node, version }: EtcdDisk): Promise<V2Answer> {
    const id = node.data?.memberId ?? '';
    // Without a leader, a member names itself (measured with 3.2.32 and 3.3.27).
    // Before that, it names the last one that it knew (measured with 2.3.8).
    const lost = compareVersions(version, '3.2.0') >= 0 ? id : (lastLeaders.get(`${id} ${node.pid}`) ?? '');
    const leader = requests.leaderOf(node) ?? lost;
    lastLeaders.set(`${id} ${node.pid}`, leader);
    const state = leader === id ? 'StateLeader' : 'StateFollower';
    return { status: 200, body: { name: node.instanceId, id, state, leaderInfo: { leader } } };
  }

  async function answer(disk: EtcdDisk, request: V2Request): Promise<V2Answer> {
    const { pathname, searchParams } = request.url;
    if (searchParams.has('waitIndex')) return readEvent(Number(searchParams.get('waitIndex')));
    if (pathname.startsWith('/v2/keys')) return keys(disk, request);
    if (pathname.startsWith('/v2/members')) return members(disk, request);
    if (pathname === '/v2/stats/self') return statistics(disk);
    if (pathname === '/v2/auth/enable') return { status: 200, body: { enabled: false } };
    throw new Error('it has no such path');
  }

  return async (disk, request) => {
    if (disk.node.data === null) return { status: 503 };
    const { headers, ...answered } = await answer(disk, request).catch((error: Error) => {
      if (!(error instanceof Refused)) throw error;
      return { status: statusOf(error.message), body: { message: error.message } } as V2Answer;
    });
    return {
      ...answered,
      headers: { ...headers, 'x-etcd-cluster-id': requests.clusterId(), 'x-etcd-index': String(store.index) },
    };
  };
}

function keyOf({ pathname }: URL): string {
  const path = decodeURIComponent(pathname).replace(/^\/v2\/keys/, '');
  return path.replace(/(?<=.)\/$/, '') || '/';
}

/** Returns why the conditions of a request do not hold for a key that exists; null if they do. */
function failedCondition(form: Readonly<Record<string, string>>, value: string | undefined): string | null {
  const { prevExist, prevValue = value } = form;
  if (prevExist !== 'false' && prevValue === value) return null;
  return prevExist ? 'Key already exists' : 'Compare failed';
}

/** etcd: v2http, membersHandler and writeError. */
function statusOf(message: string): number {
  if (message.endsWith('member not found')) return 404;
  return message.endsWith('already exists') ? 409 : 500;
}
