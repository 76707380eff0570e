/** The simulated etcd processes of one cluster, with what they share. */

import type { EtcdWorld } from '../machinery/world.ts';
import { createEtcdApi } from './etcdApi.ts';
import type { EtcdDisk } from './etcdDisk.ts';
import { createEtcdModel, type EtcdModelOptions } from './etcdModel.ts';
import type { Entry } from './etcdNode.ts';
import { type LimitedApi, withQuota } from './etcdQuota.ts';
import { createRequests, type EtcdRequests } from './etcdRequests.ts';
import { createV2Api, type V2Api } from './etcdV2.ts';
import { createV2Store, type V2Store } from './etcdV2Store.ts';
import { createV3Store, noKeys, type SavedKeys, type V3Store } from './etcdV3Store.ts';

export interface Cluster {
  readonly world: EtcdWorld;
  /** By data directory. */
  readonly disks: Map<string, EtcdDisk>;
  readonly requests: EtcdRequests;
  readonly api: LimitedApi;
  readonly v2: V2Api;
  readonly v2Store: V2Store;
  readonly v3Store: V3Store;
  /** The v3 keys with which the cluster began. */
  readonly firstKeys: SavedKeys;
  /** Raft index before the first entry of `requests`. An agent raises it in a recovery. */
  readonly firstIndex: number;
  /** Returns the keys after an entry of the log. */
  keysAt(index: number): SavedKeys;
}

/** @param restored what a cluster continues from: its id in hex, and its keys and log */
export function createCluster(
  around: Omit<EtcdModelOptions, 'version'>,
  restored?: {
    readonly clusterId: string;
    readonly keys: SavedKeys;
    readonly entries: readonly Entry[];
    readonly firstIndex: number;
  },
): Cluster {
  const { clusterId = null, keys = noKeys, entries = [], firstIndex = 0 } = restored ?? {};
  const disks = new Map<string, EtcdDisk>();
  const etcd = createEtcdModel({
    ...around,
    isRestored: restored !== undefined,
    /** The leader decides about changes of the membership. */
    get version() {
      const all = [...disks.values()];
      return (all.find(({ node }) => node === etcd.leader) ?? all[0])?.version ?? '';
    },
  });
  const world = { ...around, etcd };
  const requests = createRequests(world, disks, { clusterId, entries });
  const v2Store = createV2Store();

  function storeAt(index: number): V3Store {
    const store = createV3Store(keys);
    for (const { store: changed, data } of requests.entries.slice(keys.index, index))
      if (changed === 'v3') store.apply(data);
    return store;
  }

  const v3Store = storeAt(entries.length);
  return {
    world,
    disks,
    requests,
    v2Store,
    v3Store,
    firstKeys: keys,
    firstIndex,
    api: withQuota(createEtcdApi(world, requests, v3Store), v3Store, disks, around.weather),
    v2: createV2Api(requests, v2Store, around.timeline),
    keysAt: (index) => storeAt(index).saved(Math.max(index, keys.index)),
  };
}
