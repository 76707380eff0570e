/** What must hold during partial failures (docs/guarantees.md). Each check judges by what the clients have seen. */

import { moveLeaderFrom } from '#model/rules/successors.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { listAdvisedStarts } from '../../../cluster/support/advisedStarts.ts';
import { listAlarms } from '../../../cluster/support/alarms.ts';
import { alarmWithinMs } from '../schedules/alarmInvariants.ts';
import { diskOf, type Host, type Scene, serves } from '../schedules/scene.ts';
import { type Clients, type Experience, listVoterHosts, reaches } from './clients.ts';
import type { Plan } from './plan.ts';

/** The agents have this long to repair, and `status` to notice. */
export const promisedMs = 90_000;
/** Longer than an election and a client's timeout. As long as a lease. */
const pauseMs = 15_000;
/** A failure can stop the writes this long after it has begun: etcd waits for a silent stream, and then elects. */
const aftermathMs = 10_000;

const listFailing = (all: readonly Experience[], forMs: number): readonly string[] =>
  all.filter(({ workedAtMs }) => Date.now() - workedAtMs > forMs).map(({ name }) => name);

/** Returns a function that returns for how long its argument has been true at each call. */
function createStopwatch(): (holds: boolean) => number {
  let sinceMs: number | null = null;
  return (holds) => {
    sinceMs = holds ? (sinceMs ?? Date.now()) : null;
    return sinceMs === null ? 0 : Date.now() - sinceMs;
  };
}

/** A cluster that has survived the failures keeps taking writes, whatever the agents, the operations and the advice do. */
export function writesGoOn(scene: Scene, clients: Clients): () => void {
  return () => {
    const writtenAtMs = Math.max(...clients.writtenAtMs.values());
    if (writtenAtMs > scene.struckAtMs + aftermathMs && Date.now() - writtenAtMs > 2 * pauseMs)
      scene.watch.violated('the cluster has survived the failures, but has taken no write for 30 s');
  };
}

/** A member that has survived the failures loses its writes for good only if fewer members fail afterwards. */
export function noMemberIsWorseOff(scene: Scene, clients: Clients): () => void {
  /** By instance id: how many members failed while it took writes. */
  const failingBefore = new Map<string, number>();
  return () => {
    const failing = listFailing(clients.atMembers(), aftermathMs).length;
    for (const { name } of clients.atMembers()) {
      const atMs = clients.writtenAtMs.get(name) ?? 0;
      if (atMs < scene.struckAtMs + aftermathMs) continue;
      if (Date.now() - atMs < aftermathMs / 2) failingBefore.set(name, failing);
      if (Date.now() - atMs > promisedMs && failing > (failingBefore.get(name) ?? failing))
        scene.watch.violated(`${name} has survived the failures, but has taken no write for 90 s`);
    }
  };
}

/** Returns a function that reports a recovery among the ways of a `status` during which the cluster has taken writes. */
export function followRecoveryAdvice({ watch }: Scene, clients: Clients): (ways: string, sinceMs: number) => void {
  let pausedAtMs = 0;
  setInterval(() => {
    if (Date.now() - Math.max(...clients.writtenAtMs.values()) > aftermathMs / 2) pausedAtMs = Date.now();
  }, 1_000);
  return (ways, sinceMs) => {
    // A recovery with `to` takes an upgrade back.
    const recovers = listAdvisedStarts(ways).some(({ machine, input }) => machine === 'RecoverCluster' && !input.to);
    if (recovers && pausedAtMs < sinceMs - pauseMs)
      watch.violated(`the cluster takes writes, but status prints: ${ways}`);
  };
}

/** Call it when `status` has found no problem. */
export function expectNoFailingClient({ watch }: Scene, clients: Clients): void {
  const failing = listFailing(clients.atMembers(), 2 * pauseMs);
  if (failing.length > 0) watch.violated(`status finds no problem, but writes or leases fail at ${failing.join(', ')}`);
}

/** Whether the conditions of the promise hold. All voters that run count, whether or not they serve. */
function hasReachableVoter(scene: Scene): boolean {
  const { serving, cluster } = scene;
  if (serving === undefined) return false;
  const voters = listVoterHosts(scene);
  const mayLead = (host: Host) =>
    host.targetLifecycleState !== 'Terminated' &&
    compareVersions(diskOf(scene, host)?.version ?? '', moveLeaderFrom) >= 0;
  const isReached = ({ address }: Host) => voters.every((other) => serving.world.etcd.dials(other.address, address));
  const reachTable = voters.every(({ instanceId }) => !cluster.localAws.links.isCut(instanceId, 'dynamodb'));
  return reachTable && voters.some((host) => mayLead(host) && isReached(host));
}

/** If all other voters can connect to the peer port of one that may lead, writes and leases work at every member. */
export function membersServe(scene: Scene, clients: Clients): () => void {
  const measure = createStopwatch();
  const measureWithoutLeader = createStopwatch();
  return () => {
    const hasLeader = measureWithoutLeader(scene.serving === undefined || !serves(scene.serving)) < aftermathMs;
    const forMs = Math.min(measure(hasLeader && hasReachableVoter(scene)), Date.now() - scene.struckAtMs);
    // These have failed when the promised time had passed, and have not worked since.
    const failing = forMs > promisedMs + pauseMs ? listFailing(clients.atMembers(), pauseMs + aftermathMs) : [];
    if (failing.length > 0)
      scene.watch.violated(`all voters reach one that may lead, but writes or leases fail at ${failing.join(', ')}`);
  };
}

/** While all members serve, the names lead a client to one that it reaches, if its own region has one. */
export function namesServe(scene: Scene, clients: Clients, { failures }: Plan): () => void {
  // The leader's agent needs AWS to change a name.
  const canChangeNames = failures.every(({ kind }) => kind !== 'agents' && kind !== 'services');
  const measure = createStopwatch();
  return () => {
    const voters = listVoterHosts(scene);
    if (measure(canChangeNames && listFailing(clients.atMembers(), pauseMs).length === 0) < promisedMs) return;
    const near = clients.inRegions.filter(({ name }) =>
      voters.some((host) => host.region.name === name && reaches(scene, name, host)),
    );
    for (const name of listFailing(near, 4 * pauseMs))
      scene.watch.violated(`all members serve, but no endpoint in ${name} does: ${clients.endpoints.get(name)}`);
  };
}

/** With voters in three regions, each region's endpoints span two of them, however slow the links are. */
export function namesSpanRegions(scene: Scene, clients: Clients, { failures, operation }: Plan): () => void {
  if (operation !== undefined || failures.some(({ kind }) => kind !== 'slow')) return () => {};
  return () => {
    const voters = listVoterHosts(scene);
    const countRegions = (hosts: readonly Host[]) => new Set(hosts.map(({ region }) => region)).size;
    if (scene.faults === 0 || countRegions(voters) < 3) return;
    for (const [region, addresses] of clients.endpoints)
      if (countRegions(voters.filter(({ address }) => addresses.includes(address))) < 2)
        scene.watch.violated(`a link is slow, and all endpoints in ${region} lead to one region: ${addresses}`);
  };
}

type Link = readonly [from: Host, to: Host];

/** Follows the links between voters that cannot be dialled. Returns a function that lists those of a certain age. */
export function followBrokenLinks(scene: Scene): (forMs: number) => readonly Link[] {
  let broken = new Map<string, { readonly link: Link; readonly sinceMs: number }>();
  setInterval(() => {
    const voters = listVoterHosts(scene);
    const links = voters.flatMap((from) =>
      voters.filter((to) => !scene.serving?.world.etcd.dials(from.address, to.address)).map((to): Link => [from, to]),
    );
    broken = new Map(
      links.map((link) => {
        const key = link.map((host) => `${host.instanceId} ${diskOf(scene, host)?.node.pid}`).join();
        return [key, broken.get(key) ?? { link, sinceMs: Date.now() }];
      }),
    );
  }, 1_000);
  return (forMs) => [...broken.values()].filter(({ sinceMs }) => Date.now() - sinceMs > forMs).map(({ link }) => link);
}

/** @param findings the problems and warnings of `status` */
export function expectNamedLink({ watch }: Scene, links: readonly Link[], findings: readonly string[]): void {
  const names = (text: string, link: Link) =>
    /\b(link|port 2380)/.test(text) && link.every(({ instanceId }) => text.includes(instanceId));
  const [first] = links;
  if (first !== undefined && !findings.some((text) => links.some((link) => names(text, link))))
    watch.violated(`status names no broken link, such as that from ${first[0].instanceId} to ${first[1].instanceId}`);
}

export function brokenLinkHasAlarm({ cluster, watch }: Scene, listBroken: (forMs: number) => readonly Link[]) {
  return (): void => {
    if (listBroken(alarmWithinMs).length > 0 && listAlarms(cluster).length === 0)
      watch.violated('a link has been broken for five minutes, and no alarm is on');
  };
}
