/** Decides which connections between instances the security groups of the local AWS admit. */
import type { SecurityRule } from '../../../infra/local/aws/ec2/vpc/records.ts';
import type { LocalAws, LocalRegion } from '../../../infra/local/aws/localAws.ts';
import { isCovered } from '../../../tasks/input/ipv4Blocks.ts';
import type { Cluster } from '../etcd/etcdCluster.ts';
import type { Weather } from './weather.ts';

interface Host {
  /** The addresses that it could have on AWS: its subnet's block. The loopback address is not in that block. */
  readonly block: string;
  readonly groupIds: readonly string[];
  readonly rules: readonly SecurityRule[];
}

/** Sets `weather.admits` now, and after each change of an instance or of a security group. */
export function enforceSecurityGroups(localAws: LocalAws, weather: Weather, clusters: readonly Cluster[]): void {
  function update(): void {
    weather.admits = createAdmits(new Map(localAws.regions().flatMap(listHosts)));
  }
  localAws.context.events.on('securityGroup', () => {
    update();
    for (const { world } of clusters) world.etcd.settle();
  });
  localAws.context.events.on('change', ({ topic }) => topic === 'instances' && update());
  update();
}

function listHosts({ services: { ec2, vpcs } }: LocalRegion): readonly (readonly [address: string, Host])[] {
  return ec2
    .instances()
    .filter(({ state }) => state !== 'terminated')
    .map(({ address, subnetId, securityGroupIds: groupIds }) => {
      const block = vpcs.subnets.get(subnetId)?.cidr ?? `${address}/32`;
      return [address, { block, groupIds, rules: groupIds.flatMap((id) => vpcs.securityGroups.get(id)?.rules ?? []) }];
    });
}

/** Caches its results, because the simulation calls it for every packet. */
function createAdmits(hosts: ReadonlyMap<string, Host>): Weather['admits'] {
  const results = new Map<string, boolean>();
  return (from, to, port) => {
    const [source, target] = [hosts.get(from), hosts.get(to)];
    if (source === undefined || target === undefined || source === target) return true;
    const key = `${from} ${to}:${port}`;
    if (!results.has(key))
      results.set(key, allows(source, 'egress', target, port) && allows(target, 'ingress', source, port));
    return results.get(key) === true;
  };
}

function allows(host: Host, direction: SecurityRule['direction'], peer: Host, port: number): boolean {
  // The instances of an old cluster have no group here: their operator has to admit the new members.
  if (host.groupIds.length === 0) return true;
  const rules = host.rules.filter((rule) => rule.direction === direction && hasPort(rule, port));
  const blocks = rules.flatMap(({ cidr }) => cidr ?? []);
  return rules.some(({ groupId = '' }) => peer.groupIds.includes(groupId)) || isCovered(peer.block, blocks);
}

function hasPort({ protocol, fromPort = 0, toPort = 0 }: SecurityRule, port: number): boolean {
  return protocol === '-1' || (protocol === 'tcp' && fromPort <= port && port <= toPort);
}
