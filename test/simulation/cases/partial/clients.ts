/** Clients that write and renew a lease: one at each member, and one in each region that knows only the DNS names. */

import { setTimeout as sleep } from 'node:timers/promises';
import { clientPort } from '#model/dns/addresses.ts';
import { locationOfInstance } from '../../../../infra/local/links/configuration.ts';
import { pacesOfConnection } from '../../../../infra/local/links/rules.ts';
import { resolveEndpoints } from '../../../cluster/support/dns.ts';
import type { EtcdDisk } from '../../etcd/etcdDisk.ts';
import { runs } from '../../etcd/etcdNode.ts';
import { diskOf, type Host, hostsOf, type Scene } from '../schedules/scene.ts';

/** What a client has seen. Times are epoch milliseconds. */
export interface Experience {
  /** The instance id of its member, or its region. */
  readonly name: string;
  /** When it last had a write acknowledged and its lease renewed, or else when it began. */
  workedAtMs: number;
  /** When an attempt last ended without either; 0 if none did. */
  failedAtMs: number;
}

export interface Clients {
  /** Of the running voters, in the order of their start. */
  atMembers(): readonly Experience[];
  readonly inRegions: readonly Experience[];
  /** The addresses of the endpoints, by region. */
  readonly endpoints: ReadonlyMap<string, readonly string[]>;
  /** When each member last acknowledged a write, by instance id. */
  readonly writtenAtMs: ReadonlyMap<string, number>;
  stop(): void;
}

/** As Kubernetes has for its API servers. */
const leaseSeconds = 15;
const pauseMs = 2_000;
/** Of a write and a renewal together. */
const timeoutMs = 6_000;

/** Returns the hosts of the voters whose etcd runs. */
export function listVoterHosts(scene: Scene): readonly Host[] {
  return hostsOf(scene).filter((host) => {
    const node = diskOf(scene, host)?.node;
    return node !== undefined && runs(node) && scene.serving?.world.etcd.memberOf(node)?.learner === false;
  });
}

export function startClients(scene: Scene): Clients {
  /** By instance id. A restart begins a new one. */
  const atMembers = new Map<string, Experience & { readonly pid: number | null }>();
  const endpoints = new Map<string, readonly string[]>();
  const begin = (name: string) => ({ name, workedAtMs: Date.now(), failedAtMs: 0 });
  const inRegions = scene.cluster.localAws.links.regions().map(begin);
  const writtenAtMs = new Map<string, number>();
  let isRunning = true;

  /** Returns a function that makes one attempt at a member. It grants a new lease after the last one has expired. */
  function createSession(): (disk: EtcdDisk | undefined) => Promise<boolean> {
    let leaseId: string | undefined;
    async function use(disk: EtcdDisk): Promise<boolean> {
      const call = async (path: string, body: Record<string, unknown>) =>
        (await scene.serving?.api.call(disk, path, body)) as { ID?: string; result?: { TTL?: string } };
      await call('/kv/put', { key: Buffer.from('session').toString('base64'), value: '' });
      writtenAtMs.set(disk.node.instanceId, Date.now());
      leaseId ??= (await call('/lease/grant', { TTL: leaseSeconds })).ID;
      const { result } = await call('/lease/keepalive', { ID: leaseId });
      if (result?.TTL === undefined) leaseId = undefined;
      return leaseId !== undefined;
    }
    // The model has its own classes.
    const fail = (error: Error) => (error.message.startsWith('etcdserver') ? false : Promise.reject(error));
    return async (disk) => disk !== undefined && Promise.race([use(disk).catch(fail), sleep(timeoutMs, false)]);
  }

  async function repeat(seen: Experience, goesOn: () => boolean, attempt: () => Promise<boolean>): Promise<void> {
    for (; isRunning && goesOn(); await sleep(pauseMs))
      seen[(await attempt()) ? 'workedAtMs' : 'failedAtMs'] = Date.now();
  }

  function followMembers(): void {
    const voters = listVoterHosts(scene);
    const pidOf = (host: Host | undefined) => (host && diskOf(scene, host)?.node.pid) ?? null;
    for (const [id, { pid }] of atMembers)
      if (pidOf(voters.find(({ instanceId }) => instanceId === id)) !== pid) atMembers.delete(id);
    for (const host of voters.filter(({ instanceId }) => !atMembers.has(instanceId))) {
      const [seen, session] = [{ ...begin(host.instanceId), pid: pidOf(host) }, createSession()];
      atMembers.set(host.instanceId, seen);
      void repeat(
        seen,
        () => atMembers.get(host.instanceId) === seen,
        () => session(diskOf(scene, host)),
      );
    }
  }

  /** A client stays with its member until an attempt fails, and then takes the next endpoint. */
  function followNames(seen: Experience): void {
    const session = createSession();
    let [turn, address] = [0, ''];
    void repeat(
      seen,
      () => true,
      async () => {
        const found = await resolveEndpoints(scene.cluster, seen.name).catch(() => []);
        endpoints.set(seen.name, found);
        address ||= found[turn++ % found.length] ?? '';
        const host = listVoterHosts(scene).find((one) => one.address === address);
        const works = host !== undefined && reaches(scene, seen.name, host) && (await session(diskOf(scene, host)));
        if (!works) address = '';
        return works;
      },
    );
  }

  const timer = setInterval(followMembers, 1_000);
  for (const seen of inRegions) followNames(seen);
  return {
    atMembers: () => [...atMembers.values()],
    inRegions,
    endpoints,
    writtenAtMs,
    stop() {
      isRunning = false;
      clearInterval(timer);
    },
  };
}

/** Returns whether a client in a region can connect to a member. */
export function reaches({ cluster }: Scene, region: string, host: Host): boolean {
  const member = locationOfInstance({ ...host, root: '' });
  const { there, back } = pacesOfConnection(
    cluster.localAws.links.all(),
    { region, instance: null },
    member,
    clientPort,
  );
  return !there.cut && !back.cut;
}
