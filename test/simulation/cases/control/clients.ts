/**
 * Clients that keep their connections, as etcd's Go client does. Each sends one request a second, and connects again only
 * when its member's process has ended.
 */
import { quorum } from '#model/rules/membership.ts';
import type { TestCluster } from '../../../cluster/support/cluster.ts';
import type { EtcdModel } from '../../etcd/etcdModel.ts';
import { type EtcdNode, runs } from '../../etcd/etcdNode.ts';
import type { Weather } from '../../machinery/weather.ts';
import { clientNames } from '../schedules/promises.ts';

export interface Harm {
  /** Seconds in which the average client's requests have failed. */
  failedSeconds: number;
  secondsWithoutQuorum: number;
  /** Without a quorum because of a second fault, while a restarted member loads. They are in neither of the others. */
  secondsWhileLoading: number;
  /**
   * Of clients that have left a member with a fault of its own, and whose next member another client overloads. They are
   * not in `failedSeconds`, unless that load has moved too.
   */
  secondsBesideHeavyClient: number;
}

export interface Clients {
  readonly harm: Harm;
  /** Must be called every second. */
  sendRequests(): void;
  /** Connects a client to this member, which overloads each member that it is connected to. null ends it. */
  setHeavyClient(node: EtcdNode | null): void;
}

interface Connection {
  readonly node: EtcdNode;
  readonly pid: number | null;
  /** Whether the client has left a member with a fault of its own. */
  readonly hasLeftFault?: boolean;
}

/** The propagation in Route 53, and the TTL. */
const namesSeenAfterSeconds = 25;
/** An agent that keeps its member down needs one view of the cluster to notice a second fault. */
const startsWithinSeconds = 6;

export function connectClients(cluster: TestCluster, etcd: EtcdModel, weather: Weather): Clients {
  const harm: Harm = { failedSeconds: 0, secondsWithoutQuorum: 0, secondsWhileLoading: 0, secondsBesideHeavyClient: 0 };
  const connect = (node: EtcdNode): Connection => ({ node, pid: node.pid });
  let connections = [...etcd.nodes, ...etcd.nodes].map(connect);
  let heavy: Connection | null = null;
  /** Where the schedule has put the heavy client. */
  let overloaded: EtcdNode | null = null;
  /** Addresses of the members that have had a fault of their own. */
  const faulty = new Set<string>();
  /** The members that were down when the cluster last had a quorum. */
  let lastQuorum = { down: [] as readonly EtcdNode[], secondsAgo: 0 };
  let resolved: readonly (readonly string[])[] = [];

  /** Returns the same connection if it is open, or no other member accepts one. */
  function reconnect(connection: Connection, choice: number): Connection {
    if (connection.node.pid === connection.pid) return connection;
    const ready = etcd.nodes.filter((node) => resolved[0]?.includes(node.address) && etcd.inSync(node));
    const node = ready[choice % ready.length];
    return node === undefined ? connection : { ...connect(node), hasLeftFault: faulty.has(connection.node.address) };
  }

  function isAnswered({ node, pid }: Connection): boolean {
    const isTooSlow = [node, etcd.leader].some((one) =>
      ['crawlingDisk', 'overload'].includes(weather.sickMembers.get(one?.address ?? '') ?? ''),
    );
    return node.pid === pid && etcd.inSync(node) && etcd.commits() && !isTooSlow;
  }

  /** An overloaded leader fails the requests of all clients, wherever they are. */
  function isBesideHeavyClient({ node, hasLeftFault = false }: Connection): boolean {
    return hasLeftFault && node === overloaded && node === heavy?.node && node !== etcd.leader;
  }

  function isOnItsWayBack(node: EtcdNode): boolean {
    if (node.pid !== null) return node.isLoading === true;
    return lastQuorum.down.includes(node) && lastQuorum.secondsAgo <= startsWithinSeconds;
  }

  function moveLoad(): void {
    for (const [address, sickness] of weather.sickMembers)
      if (sickness === 'overload') weather.sickMembers.delete(address);
    if (heavy === null || heavy.node.pid !== heavy.pid || weather.sickMembers.has(heavy.node.address)) return;
    weather.sickMembers.set(heavy.node.address, 'overload');
  }

  return {
    harm,
    sendRequests() {
      resolved = [...resolved, clientNames({ cluster }).map(({ address }) => address)].slice(-namesSeenAfterSeconds);
      for (const [address, sickness] of weather.sickMembers) if (sickness !== 'overload') faulty.add(address);
      connections = connections.map(reconnect);
      // The worst choice that it can make.
      if (heavy !== null && heavy.node.pid !== heavy.pid && etcd.leader !== null) heavy = connect(etcd.leader);
      moveLoad();
      const needed = quorum(etcd.members().length);
      const running = etcd.nodes.filter(runs).length;
      const down = etcd.nodes.filter(({ pid }) => pid === null);
      lastQuorum =
        running >= needed ? { down, secondsAgo: 0 } : { ...lastQuorum, secondsAgo: lastQuorum.secondsAgo + 1 };
      const loading = etcd.nodes.filter(isOnItsWayBack).length;
      if (running < needed && running + loading >= needed) harm.secondsWhileLoading++;
      else {
        harm.secondsWithoutQuorum += Number(running < needed);
        const failed = connections.filter((one) => !isAnswered(one));
        const besideHeavy = failed.filter(isBesideHeavyClient).length;
        harm.secondsBesideHeavyClient += besideHeavy / connections.length;
        harm.failedSeconds += (failed.length - besideHeavy) / connections.length;
      }
    },
    setHeavyClient(node) {
      overloaded = node;
      heavy = node && connect(node);
      moveLoad();
    },
  };
}
