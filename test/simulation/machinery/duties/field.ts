/** The cluster with its hosts, and how many members it can still lose. */
import { quorum } from '#model/rules/membership.ts';
import type { World } from '../world.ts';
import type { Host } from './host.ts';

export interface Field {
  readonly world: World;
  readonly hosts: ReadonlyMap<string, Host>;
}

export function some({ world, hosts }: Field): Host | null {
  const on = [...hosts.values()].filter((host) => host.on);
  return on.length === 0 ? null : world.random.pick(on);
}

/** Counts the voters that keep their data if these instances are lost. */
export function survivors({ world, hosts }: Field, lost: readonly string[]): { left: number; voters: number } {
  const voters = world.etcd.members().filter(({ learner }) => !learner);
  const left = voters.filter(({ id }) => {
    const host = [...hosts.values()].find(({ node }) => node.data?.memberId === id);
    if (
      host === undefined ||
      host.node.data?.corrupt ||
      host.node.data?.forgot ||
      lost.includes(host.instance.instanceId)
    )
      return false;
    return host.instance.state === 'running' && host.instance.lifecycle === 'InService';
  });
  return { left: left.length, voters: voters.length };
}

export function survives(field: Field, lost: readonly string[]): boolean {
  const { left, voters } = survivors(field, lost);
  // A change in progress is based on a view from before the loss.
  const underWay = field.world.store.turn?.holder !== undefined || field.world.etcd.isChanging() ? 1 : 0;
  return left >= quorum(voters + underWay);
}
