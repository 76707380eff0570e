/** Causes the partial failures of a plan. */

import { setTimeout as sleep } from 'node:timers/promises';
import { peers } from '../../../../infra/local/links/places.ts';
import {
  closePort,
  cutBetween,
  type EndOutage,
  failService,
  slowDown,
} from '../../../cluster/support/regionOutages.ts';
import { diskOf, type Host, type Scene } from '../schedules/scene.ts';
import { leaderFirst } from '../schedules/storySteps.ts';
import type { Failure, Place, Plan } from './plan.ts';

/** Moves the leadership of a new cluster, which the agents would take minutes for, and waits for its DNS names. */
export async function leadFrom(scene: Scene, { ledFrom = 0 }: Plan): Promise<void> {
  await sleep(10_000);
  const region = scene.cluster.localAws.links.regions()[ledFrom];
  const host = leaderFirst(scene).find((one) => one.region.name === region);
  const [etcd, node] = [scene.serving?.world.etcd, host && diskOf(scene, host)?.node];
  if (etcd?.leader && node?.data && etcd.leader !== node) etcd.moveLeader(etcd.leader, node.data.memberId);
  await sleep(20_000);
}

/** @param first the first instances, beginning with the leader's */
function resolvePlace({ cluster }: Scene, first: readonly Host[], place: Place): string {
  if (place === 'peers') return peers;
  const [scope, position] = place.split(' ');
  const names = {
    region: cluster.localAws.links.regions(),
    zone: [...new Set(first.map(({ zone }) => zone))],
    member: first.map(({ instanceId }) => instanceId),
  }[scope as 'region' | 'zone' | 'member'];
  return names[Number(position)] ?? '';
}

/** Returns the function that ends the failure. The failure of an instance ends with that instance. */
export async function causeFailure(scene: Scene, first: readonly Host[], failure: Failure): Promise<EndOutage> {
  const nameOf = (place: Place) => resolvePlace(scene, first, place);
  const [from = '', to = ''] = ('at' in failure ? [failure.at] : [failure.from, failure.to]).map(nameOf);
  const exist = () => ![from, to].some((place) => isTerminated(scene, place));
  if (!exist()) return async () => {};
  scene.watch.say('FAULT', `${failure.kind}: ${[from, to].join(' ')}`, failure);
  scene.faults++;
  scene.struckAtMs = Date.now();
  const end = await begin(scene, failure, from, to);
  return async () => (exist() ? end() : undefined);
}

function isTerminated({ cluster }: Scene, place: string): boolean {
  const instances = cluster.localAws.regions().flatMap(({ services }) => services.ec2.instances());
  return place.startsWith('i-') && !instances.some((one) => one.instanceId === place && one.state !== 'terminated');
}

async function begin({ cluster }: Scene, failure: Failure, from: string, to: string): Promise<EndOutage> {
  switch (failure.kind) {
    case 'cut':
      return cutBetween(cluster, from, to);
    case 'closedPort':
      return closePort(cluster, from, to, failure.port);
    case 'slow':
      return slowDown(cluster, from, to, failure.roundTripMs);
    case 'agents':
      return cutBetween(cluster, from, failure.lose);
    case 'services': {
      const ends = failure.names.map((service) => failService(cluster, from, service, failure.how));
      return async () => void (await Promise.all(ends.map((end) => end())));
    }
  }
}
