/** The v3 API of the simulated etcd: keys, members and maintenance. Keys are the same for all members. */
import { compareVersions } from '#model/versions/versions.ts';
import type { EtcdWorld } from '../machinery/world.ts';
import type { EtcdDisk } from './etcdDisk.ts';
import { createLeases } from './etcdLeases.ts';
import { type EtcdRequests, Refused } from './etcdRequests.ts';
import { downgradeRefusal } from './etcdUpgrades.ts';
import { type V3Store, v3Requests } from './etcdV3Store.ts';

type Body = Readonly<Record<string, unknown>>;

export interface EtcdApi {
  /**
   * @param path without the gateway's prefix
   * @throws Refused with etcd's message
   */
  call(disk: EtcdDisk, path: string, body: Body): Promise<object>;
}

/** First releases with these methods (CHANGELOG-3.3, CHANGELOG-3.4). Their gateways came later in part. */
const since: Readonly<Record<string, string>> = {
  '/maintenance/hashkv': '3.3.0',
  '/maintenance/transfer-leadership': '3.3.0',
  '/cluster/member/promote': '3.4.0',
};

export function createEtcdApi(world: EtcdWorld, requests: EtcdRequests, store: V3Store): EtcdApi {
  const { etcd } = world;
  const leases = createLeases(world, requests);
  const { quorum, change } = requests;
  /** The revision after each write, by the number of entries in the log. */
  const revisions = [{ entries: 0, revision: store.revision }];

  type Method = (disk: EtcdDisk, body: Body) => Promise<object>;

  function membersOf({ node }: EtcdDisk): readonly object[] {
    return requests.listed(node).map(({ id, name, peerUrl, learner }) => ({
      ID: decimal(id),
      name,
      peerURLs: [peerUrl],
      clientURLs: name === '' ? [] : [peerUrl.replace('2380', '2379')],
      ...(learner && { isLearner: true }),
    }));
  }

  /** Applies a request, and adds it to the log. */
  async function write({ node }: EtcdDisk, request: Buffer): Promise<object> {
    await quorum(node);
    const response = store.apply(request);
    requests.commit('v3', request);
    revisions.push({ entries: requests.entries.length, revision: store.revision });
    return response;
  }

  const onMember =
    (kind: 'remove' | 'promote'): Method =>
    async (disk, { ID }) => {
      await change(disk.node, { kind, id: BigInt(String(ID)).toString(16) });
      return { members: membersOf(disk) };
    };

  const methods: Readonly<Record<string, Method>> = {
    '/kv/range': async ({ node }, { key, range_end, limit, serializable }) => {
      if (!serializable) await quorum(node);
      return store.range(String(key), range_end as string | undefined, Number(limit ?? 0));
    },
    '/kv/put': (disk, { key, value }) => write(disk, v3Requests.put(key, value)),
    '/kv/deleterange': (disk, { key }) => write(disk, v3Requests.remove(key)),
    '/kv/txn': (disk, body) => write(disk, v3Requests.transaction(body)),
    '/kv/compaction': (disk, { revision }) => write(disk, v3Requests.compact(Number(revision))),
    '/lease/grant': async ({ node }, { TTL }) => ({ ID: await leases.grant(node, Number(TTL)), TTL: String(TTL) }),
    // The gateway wraps each message of a stream, and omits a zero.
    '/lease/keepalive': async ({ node }, { ID }) => {
      const seconds = await leases.renew(node, String(ID));
      return { result: { ID, ...(seconds > 0 && { TTL: String(seconds) }) } };
    },
    // Without `linearizable`, the list needs neither a disk nor a quorum (measured with 3.2 and 3.4 to 3.7).
    '/cluster/member/list': async (disk) => ({ members: membersOf(disk) }),
    '/cluster/member/add': async (disk, { peerURLs, isLearner }) => {
      const [peerUrl = ''] = peerURLs as readonly string[];
      const id = await change(disk.node, { kind: 'add', peerUrl, learner: isLearner === true });
      return { member: { ID: decimal(id), peerURLs: [peerUrl] }, members: membersOf(disk) };
    },
    '/cluster/member/update': async (disk, { ID, peerURLs }) => {
      const [peerUrl = ''] = peerURLs as readonly string[];
      await change(disk.node, { kind: 'update', id: BigInt(String(ID)).toString(16), peerUrl });
      return { members: membersOf(disk) };
    },
    '/cluster/member/remove': onMember('remove'),
    '/cluster/member/promote': onMember('promote'),
    '/maintenance/status': async ({ node, version, firstIndex, last }) => {
      const index = String(firstIndex + last);
      const leader = requests.leaderOf(node);
      return {
        version,
        dbSize: '20480',
        raftIndex: index,
        raftTerm: '1',
        ...(leader !== null && { leader: decimal(leader) }),
        ...(compareVersions(version, '3.4.0') >= 0 && { dbSizeInUse: '16384', raftAppliedIndex: index }),
        ...(etcd.memberOf(node)?.learner && { isLearner: true }),
        ...(reportsDowngrade(version) && { downgradeInfo: { enabled: requests.downgrade !== null } }),
      };
    },
    '/maintenance/transfer-leadership': async ({ node }, { targetID }) => {
      const moved = etcd.moveLeader(node, BigInt(String(targetID)).toString(16));
      if (!moved) throw new Refused('etcdserver: leader transfer failed');
      return {};
    },
    '/maintenance/downgrade': async ({ node, version: runs }, { action, version }) => {
      await quorum(node);
      if (action === 'CANCEL' && requests.downgrade === null && reportsDowngrade(runs)) return {};
      const refusal = downgradeRefusal(String(action), String(version), requests);
      if (refusal !== null) throw new Refused(refusal);
      if (action === 'VALIDATE') return {};
      requests.downgrade = action === 'ENABLE' ? String(version) : null;
      requests.commit(null);
      return {};
    },
    '/auth/authenticate': () => Promise.reject(new Refused('etcdserver: authentication is not enabled')),
    '/maintenance/alarm': async () => ({ alarms: [] }),
    '/maintenance/defragment': async () => ({}),
    '/maintenance/hashkv': async ({ node }) => ({
      hash: 4711 + (node.data?.difference ?? 0),
      compact_revision: String(store.compacted),
    }),
  };

  return {
    async call(disk, path, body) {
      const { data } = disk.node;
      if (data === null) throw new Refused('etcdserver: not ready');
      if (requests.clusterVersion?.startsWith('2.') || disk.replaysEtcd2) throw new Refused('etcdserver: not capable');
      const method = compareVersions(disk.version, since[path] ?? '3.0.0') < 0 ? undefined : methods[path];
      if (method === undefined) throw new Refused(`the model of etcd has no method ${path}`);
      // etcd: isRPCSupportedForLearner
      if (etcd.memberOf(disk.node)?.learner && path !== '/maintenance/status' && !body.serializable)
        throw new Refused('etcdserver: rpc not supported for learner');
      const answer = await method(disk, body);
      // The status of a member that lags has the revision that belongs to its applied index.
      const own = path === '/maintenance/status' ? revisions.findLast(({ entries }) => entries <= disk.last) : null;
      const header = {
        cluster_id: decimal(requests.clusterId()),
        member_id: decimal(data.memberId),
        revision: String(own?.revision ?? store.revision),
        raft_term: '1',
      };
      return { header, ...answer };
    },
  };
}

/** These releases also answer every CANCEL with success. */
function reportsDowngrade(version: string): boolean {
  return compareVersions(version, '3.6.0') >= 0;
}

function decimal(id: string): string {
  return BigInt(`0x${id}`).toString();
}
