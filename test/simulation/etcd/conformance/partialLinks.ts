/** Leases, handovers and removals while single links fail. It runs with etcd and with its model. */
import { setTimeout as sleep } from 'node:timers/promises';
import { clientPort, isAt, peerPort, peerUrl } from '#model/dns/addresses.ts';
import { gatewayPrefix } from '#model/versions/minors.ts';
import { toClusterVersion } from '#model/versions/versions.ts';
import { createEtcdClient } from '../../../../agent/clients/etcd/etcdClient.ts';
import { createEtcdMembership } from '../../../../agent/clients/etcd/etcdMembership.ts';
import { exchange } from '../../../../agent/clients/http.ts';
import { peers } from '../../../../infra/local/links/places.ts';
import { type Link, undisturbed } from '../../../../infra/local/links/rules.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { createMembers, type Member } from './members.ts';
import type { Restart } from './restart.ts';

const timeoutMs = 4_000;
/** etcd notices a silent peer after 5 s, counts a connected one after 5 s, and may hold an election in between. */
const noticedMs = 15_000;
const leaseSeconds = 4;

const clientOf = (member: Member) =>
  createEtcdClient({ ...member, clusterVersion: toClusterVersion(member.version), timeoutMs });
const membershipOf = (member: Member) => createEtcdMembership({ ...member, timeoutMs: 10_000 });

async function callLease({ address, version }: Member, method: string, request: object) {
  const url = `http://${address}:${clientPort}${gatewayPrefix(version)}/lease/${method}`;
  return JSON.parse((await exchange({ method: 'POST', url, body: JSON.stringify(request), timeoutMs })).body);
}

async function grantLease(member: Member, seconds: number): Promise<string> {
  return eventually('a lease', async () => (await callLease(member, 'grant', { TTL: seconds })).ID);
}

/** Returns the seconds that a renewal gives; 0 for a lease that has expired, and null without an answer. */
async function renew(member: Member, ID: string): Promise<number | null> {
  const { result } = await callLease(member, 'keepalive', { ID }).catch(() => ({}));
  return result === undefined ? null : Number(result.TTL ?? 0);
}

/** On a busy machine, single attempts time out. */
async function canRenew(member: Member): Promise<boolean> {
  const id = await grantLease(member, 600);
  for (let attempt = 0; attempt < 4; attempt++) if (await renew(member, id)) return true;
  return false;
}

const outcomeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'accepted',
    ({ message }: Error) => /etcdserver: [\w ]+/.exec(message)?.[0] ?? message,
  );

export async function failSingleLinks({ version, network, binaries }: Restart) {
  const members = createMembers(network, binaries);
  const all = [members.next(version), members.next(version), members.next(version)] as const;
  const [first, second, third] = all;
  for (const one of all) members.listed.add(one);

  const idOf = async ({ address }: Member) =>
    (await clientOf(first).members()).members.find(({ peerUrls }) => isAt(peerUrls, address))?.id ?? '';
  const awaitWrite = (member: Member) =>
    eventually(`a write at ${member.name}`, () =>
      clientOf(member)
        .probe(member.name)
        .then(() => true),
    );

  async function findLeader(): Promise<Member | undefined> {
    const [{ leaderId }, ids] = await Promise.all([clientOf(first).status(), Promise.all(all.map(idOf))]);
    return all[ids.indexOf(leaderId ?? '')];
  }

  const handOver = (to: Member) =>
    eventually(`${to.name} leads`, async () => {
      const leader = await findLeader();
      if (leader !== undefined && leader !== to) await membershipOf(leader).moveLeader(await idOf(to));
      return leader === to;
    });

  async function setLinks(...links: readonly (Pick<Link, 'from' | 'to'> & Partial<Link>)[]): Promise<void> {
    members.disturbed.splice(0, Infinity, ...links.map((link) => ({ ...undisturbed, ...link })));
    await members.connect();
    await sleep(noticedMs);
  }

  /** Lets a member lead, and repeats the work if a busy machine has caused an election meanwhile. */
  const under = <Result>(leader: Member, work: () => Promise<Result>) =>
    eventually(
      `a result under ${leader.name}`,
      async () => {
        await handOver(leader);
        await Promise.all(all.map(awaitWrite));
        const result = await work();
        return (await findLeader()) === leader && result;
      },
      60_000,
    );

  async function listRenewing(): Promise<readonly string[]> {
    const can = await Promise.all(all.map(canRenew));
    return all.filter((_, at) => can[at]).map(({ name }) => name);
  }

  /** Returns what the leader knows of a lease that a client has kept renewing at a follower. */
  async function followShortLease(): Promise<{ readonly seconds: number | null }> {
    const id = await grantLease(second, leaseSeconds);
    for (const untilMs = Date.now() + 3_000 * leaseSeconds; Date.now() < untilMs; await sleep(500))
      await renew(second, id);
    return eventually('an answer', () => renew(first, id).then((seconds) => seconds !== null && { seconds }));
  }

  try {
    await Promise.all(all.map((one) => members.start(one, 'new')));
    await Promise.all(all.map(awaitWrite));
    const [firstId = '', , thirdId = ''] = await eventually('the ids', () => Promise.all(all.map(idOf)));
    const url = `${peerUrl(first.address)}/version`;
    const { body } = await eventually('the version', () => exchange({ method: 'GET', url, timeoutMs }));

    await setLinks({ from: peers, to: first.name, closedPorts: [peerPort] });
    // Until it restarts, as its agent would make it, etcd keeps writing to the streams that the others had opened.
    await members.kill(first);
    await members.start(first);
    const closedFollower = await under(second, listRenewing);
    const closedLeader = await under(first, () => Promise.all([listRenewing(), followShortLease()]));

    await setLinks();
    await handOver(first);
    await setLinks({ from: second.name, to: third.name, closedPorts: [peerPort] });
    const removalOverOneWay = await outcomeOf(membershipOf(second).remove(firstId));
    await setLinks({ from: second.name, to: third.name, cut: true }, { from: third.name, to: second.name, cut: true });
    const removalOverCut = await outcomeOf(membershipOf(third).remove(firstId));
    const removalAtLeader = await outcomeOf(membershipOf(first).remove(thirdId));
    const peerVersion = JSON.parse(body).etcdserver;
    return { peerVersion, closedFollower, closedLeader, removalOverOneWay, removalOverCut, removalAtLeader };
  } finally {
    await members.close();
  }
}
