/** The view of a cluster of three members, whose AWS, record and etcd are stubs. */

import { AwsCallError } from '../../../agent/clients/aws/awsErrors.ts';
import type { AutoScalingGroup, Ec2Instance } from '../../../agent/clients/aws/group.ts';
import type { ListedMember } from '../../../agent/clients/etcd/etcdClient.ts';
import { createClusterView } from '../../../agent/duties/runtime/view/clusterView.ts';
import type { Peer } from '../../../agent/duties/runtime/view/peers.ts';
import { shareRegions } from '../../../agent/duties/runtime/view/shareRegions.ts';
import { contextWith } from './context.ts';

const region = 'eu-west-1';
export const ids = ['i-00000001', 'i-00000002', 'i-00000003'];
export const listed = (name: string, address: string, more: Partial<ListedMember> = {}): ListedMember => ({
  id: `id-${name}`,
  name,
  peerUrls: [`http://${address}:2380`],
  clientUrls: [`http://${address}:2379`],
  isLearner: false,
  ...more,
});
export const ours = ids.map((id, index) => listed(id, `10.0.0.${index + 1}`));
export const old = listed('old-1', '10.0.9.1');
const instance = (instanceId: string, index: number): Ec2Instance => ({
  instanceId,
  state: 'running',
  address: `10.0.0.${index + 1}`,
  zone: `${region}a`,
});
export const running = ids.map(instance);

export interface Facts {
  readonly members?: readonly ListedMember[];
  /** Lists by address, instead of the members' own. */
  readonly lists?: Record<string, { clusterId?: string; members?: readonly ListedMember[]; leaderId?: string }>;
  /** Differences from a healthy answer, by address. */
  readonly answers?: Record<string, Partial<Peer>>;
  readonly record?: object;
  readonly group?: () => Promise<Partial<AutoScalingGroup>>;
  readonly silent?: readonly string[];
  readonly instances?: readonly Ec2Instance[];
  readonly claims?: readonly string[];
  readonly newMember?: { readonly peerUrl: string; readonly instanceId: string };
  readonly outside?: { readonly clusterId: string; readonly addresses: readonly string[] };
}

export function surroundings(facts: Facts) {
  const {
    members = ours,
    lists = {},
    silent = [],
    instances = running,
    claims = ids,
    newMember = null,
    outside = null,
  } = facts;
  const clock = { nowMs: 0 };
  const answering = () =>
    members.flatMap(({ peerUrls, clientUrls = [] }) =>
      peerUrls.map((url, index) => {
        const { hostname = '' } = URL.parse(url) ?? {};
        const { port = '2379' } = clientUrls[index] === undefined ? {} : new URL(clientUrls[index]);
        return port === '2379' ? hostname : `${hostname}:${port}`;
      }),
    );
  const peer = (address: string): Peer => ({
    address,
    version: '3.5.36',
    clusterVersion: '3.5.0',
    leaderId: lists[address]?.leaderId ?? 'id-i-00000001',
    healthy: true,
    list: { clusterId: lists[address]?.clusterId ?? 'c', members: lists[address]?.members ?? members },
    ...facts.answers?.[address],
  });
  const group = (): AutoScalingGroup => ({
    name: 'group',
    desiredCapacity: 3,
    suspendedProcesses: [],
    deleting: false,
    instances: instances.map(({ instanceId, zone }) => ({ instanceId, zone, lifecycleState: 'InService' })),
  });
  /** The services of the lists that were read. */
  const reads: ('autoscaling' | 'ec2')[] = [];
  const [requested, queried] = [[] as string[], [] as (readonly string[])[]];
  const context = contextWith({
    identity: { region, homeRegion: region, cluster: 'etcd', instanceId: 'i-00000001' },
    record: {
      settings: async () => ({ groupName: 'group', regions: [] }),
      relievedMembers: async () => [],
      readPresence: async () => null,
      data: async () => null,
      isLeaving: async () => false,
      readStarted: async (name: string) => (claims.includes(name) ? { claim: 'x', zone: `${region}a` } : null),
      ...facts.record,
    },
    instancesIn: () => ({
      async group() {
        reads.push('autoscaling');
        return { ...group(), ...(await facts.group?.()) };
      },
      async withTag() {
        reads.push('ec2');
        return [...instances];
      },
      async byId(id: string) {
        requested.push(id);
        if (!/^i-[0-9a-f]+$/.test(id)) throw new AwsCallError('InvalidInstanceID.Malformed', id);
        return null;
      },
    }),
    etcd: {
      async peers(addresses) {
        queried.push(addresses);
        return addresses.filter((one) => answering().includes(one) && !silent.includes(one)).map(peer);
      },
    },
    turns: { state: async () => ({ sinceChangeMs: 60_000, newMember, outside }) },
    clock: { monotonicMs: () => clock.nowMs },
  });
  const readClusterView = createClusterView(context, shareRegions(context), context.turns, () => 'plain');
  return {
    reads,
    requested,
    queried,
    async state() {
      const { state, ...rest } = await readClusterView();
      if (state === null) throw new Error(JSON.stringify(rest));
      return state;
    },
    readClusterView,
    after: (ms: number) => {
      clock.nowMs += ms;
    },
  };
}
