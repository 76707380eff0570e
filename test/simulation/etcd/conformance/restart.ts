/** A member restarts without a quorum, which then returns. It runs with etcd and with its model. */
import { setTimeout as sleep } from 'node:timers/promises';
import { clientPort } from '#model/dns/addresses.ts';
import { isTimeout } from '#model/reports/latency.ts';
import { toClusterVersion } from '#model/versions/versions.ts';
import { createEtcdClient } from '../../../../agent/clients/etcd/etcdClient.ts';
import { exchange } from '../../../../agent/clients/http.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { createMembers, type Member } from './members.ts';

export interface Restart {
  readonly version: string;
  readonly network: string;
  readonly binaries: Readonly<Record<string, string>>;
}

const timeoutMs = 3_000;
/** Longer than etcd's first attempt to publish its name, which times out after 7 s. */
const watchedMs = 10_000;

const clientOf = (member: Member) =>
  createEtcdClient({ ...member, clusterVersion: toClusterVersion(member.version), timeoutMs, newConnection: true });

const awaitWrite = (member: Member) =>
  eventually(`a write at ${member.name}`, async () => {
    await clientOf(member).probe(member.name);
    return true;
  });

/** Returns what happens to requests that need no quorum. */
async function sendRequests(member: Member): Promise<Record<string, string>> {
  const client = clientOf(member);
  const requests = {
    version: client.version(),
    status: client.status(),
    members: client.members(),
    metrics: exchange({ method: 'GET', url: `http://${member.address}:${clientPort}/metrics`, timeoutMs }),
  };
  const outcomes = Object.entries(requests).map(([name, request]) =>
    request.then(
      () => [name, 'answered'],
      (error: Error) => [name, isTimeout(error) ? 'timed out' : error.message],
    ),
  );
  return Object.fromEntries(await Promise.all(outcomes));
}

export async function restartWithoutQuorum({ version, network, binaries }: Restart) {
  const members = createMembers(network, binaries);
  const [survivor, other] = [members.next(version), members.next(version)];
  members.listed.add(survivor).add(other);
  try {
    await Promise.all([survivor, other].map((one) => members.start(one, 'new')));
    await Promise.all([survivor, other].map(awaitWrite));
    await Promise.all([survivor, other].map(members.kill));
    await members.start(survivor);
    await sleep(watchedMs);
    const withoutQuorum = await sendRequests(survivor);
    await members.start(other);
    await awaitWrite(survivor);
    return { withoutQuorum, withQuorum: await sendRequests(survivor) };
  } finally {
    await members.close();
  }
}
