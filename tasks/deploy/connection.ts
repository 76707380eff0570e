/**
 * Connects and disconnects the networks of two regions: makes the calls of a plan and repeats until the plan is empty.
 */
import { attempts, epochClock } from '../../agent/host/poll.ts';
import { associateZone, disassociateZone, vpcsOfZone } from '../aws/hostedZones.ts';
import {
  acceptConnection,
  connectionsBetween,
  deleteConnection,
  deleteRoute,
  findNetwork,
  requestConnection,
  setRoute,
  tagConnection,
} from '../aws/networks.ts';
import type { Tag, TagChange } from '../aws/tags.ts';
import { liveStatuses, type PeeringCall, type PeeringFacts, type PeeringPlan } from '../cluster/decide/peering.ts';
import { connectionPlan } from './decide/connectionPlan.ts';
import { disconnectionPlan } from './decide/disconnectionPlan.ts';
import { meaningOf } from './decide/peeringErrors.ts';

/** Properties of the two regions, as set by the stack. */
export interface Pair {
  readonly cluster: string;
  /** In the order of the setting `regions`, as all other pairs. The first one is `home` in the plans. */
  readonly regions: readonly [string, string];
  /** Null if unknown. The VPC is then found by the cluster's tag. */
  readonly vpcIds: readonly [string | null, string | null];
  readonly blocks: readonly [readonly string[], readonly string[]];
  /** Null if the zone must not change. */
  readonly hostedZoneId: string | null;
  /**
   * Whether the zone and the second VPC both belong to the operator. They may have been associated before, and stay so.
   */
  readonly zoneStays?: boolean;
  /** The setting `tags`. A new connection has them at once, because an organization's policy can require that. */
  readonly tags?: readonly Tag[];
}

/**
 * Parses the properties of a custom resource.
 * @throws Error with the name of an invalid property
 */
export function pairOf(properties: Readonly<Record<string, string>>): Pair {
  const two = (name: string, separator = ','): [string, string] => {
    const [home, other, more] = (properties[name] ?? '').split(separator);
    if (home === undefined || other === undefined || more !== undefined)
      throw new Error(`the property ${name} must have two values, but is '${properties[name]}'`);
    return [home, other];
  };
  const [homeBlocks, otherBlocks] = two('MemberBlocks', ';');
  const regions = two('Regions');
  const [homeVpc, otherVpc] = two('VpcIds');
  return {
    cluster: properties.Cluster ?? '',
    regions,
    vpcIds: [homeVpc || null, otherVpc || null],
    blocks: [homeBlocks.split(','), otherBlocks.split(',')],
    hostedZoneId: properties.HostedZoneId ?? null,
    zoneStays: properties.ZoneStays === 'true',
  };
}

/** @throws Error if the stack has not set it */
export function secondVpcOf({ vpcIds: [, vpcId] }: Pair): string {
  if (vpcId === null) throw new Error('the property VpcIds has no id for the second region');
  return vpcId;
}

async function readPeeringFacts(pair: Pair): Promise<PeeringFacts> {
  const [home, other] = await networksOf(pair);
  const [homeVpc, otherVpc] = [home?.vpcId ?? pair.vpcIds[0], other?.vpcId ?? pair.vpcIds[1]];
  const connections =
    homeVpc === null || otherVpc === null
      ? []
      : await connectionsBetween(pair.regions[0], pair.cluster, homeVpc, otherVpc);
  const zoneVpcs = pair.hostedZoneId === null ? null : await vpcsOfZone(pair.hostedZoneId);
  return { home, other, homeBlocks: pair.blocks[0], otherBlocks: pair.blocks[1], connections, zoneVpcs };
}

function networksOf({ cluster, regions, vpcIds, blocks }: Pair) {
  const find = (index: 0 | 1) => {
    const vpcId = vpcIds[index];
    return findNetwork(regions[index], vpcId === null ? { cluster } : { vpcId }, blocks[index]);
  };
  return Promise.all([find(0), find(1)]);
}

/** With the retries after a denied call (respond.ts), shorter than the Lambda function's timeout. */
const deadlineMs = 220_000;
const pauseMs = 2_000;

/**
 * Connects the regions.
 * @param before properties of the previous deployment, whose obsolete routes are deleted
 */
export async function connect(pair: Pair, tags: TagChange, before?: Pair): Promise<void> {
  const [home, other] = before?.blocks ?? [[], []];
  const { connections } = await carryOut({ ...pair, tags: tags.set }, (facts) =>
    connectionPlan(facts, { home, other }),
  );
  for (const { id, ours, status } of connections)
    if (ours && status === 'active') await tagConnection(pair.regions[0], id, tags);
}

export async function disconnect(pair: Pair): Promise<void> {
  await carryOut(changeable(pair), (facts) => disconnectionPlan(facts, pair.vpcIds[1]));
}

/** Removes the hosted zone from the second VPC. The connection stays. */
export async function dissociate(pair: Pair): Promise<void> {
  const zoneAlone = { home: null, other: null, connections: [] };
  await carryOut(changeable(pair), (facts) => disconnectionPlan({ ...facts, ...zoneAlone }, pair.vpcIds[1]));
}

function changeable(pair: Pair): Pair {
  return pair.zoneStays ? { ...pair, hostedZoneId: null } : pair;
}

/** What the earlier rounds of calls have found. */
interface Progress {
  /** Without a hosted zone that no longer exists. */
  pair: Pair;
  /** Ids of the requested connections. */
  readonly requested: Set<string>;
  /** Why the last round was not enough. */
  obstacle: string;
}

/**
 * Returns the facts for which the plan is empty.
 * @throws Error if the plan is refused, AWS rejects a call, a connection fails, or the timeout passes
 */
async function carryOut(pair: Pair, plan: (facts: PeeringFacts) => PeeringPlan): Promise<PeeringFacts> {
  const progress: Progress = { pair, requested: new Set(), obstacle: 'no call was made' };
  for await (const _ of attempts({ everyMs: pauseMs, withinMs: deadlineMs, clock: epochClock, isStrict: true })) {
    const facts = await readPeeringFacts(progress.pair);
    const failed = facts.connections.find(
      ({ id, status }) => progress.requested.has(id) && !liveStatuses.includes(status),
    );
    if (failed !== undefined) throw refused(`the peering connection ${failed.id} has the status ${failed.status}`);
    const planned = plan(facts);
    if ('refused' in planned) throw refused(planned.refused);
    if (planned.calls.length === 0 && planned.waitsFor === null) return facts;
    progress.obstacle = planned.waitsFor ?? progress.obstacle;
    for (const call of planned.calls) await attempt(call, facts, progress);
  }
  throw refused(`the networks of the regions are not ready after ${deadlineMs / 1000} s: ${progress.obstacle}`);
}

/**
 * Makes one call, and notes its result in `progress`.
 * @throws Error if no later round can succeed
 */
async function attempt(call: PeeringCall, facts: PeeringFacts, progress: Progress): Promise<void> {
  try {
    const connection = await perform(call, progress.pair, facts);
    if (connection !== null) progress.requested.add(connection);
  } catch (error) {
    const { name, message } = error as Error;
    const meaning = meaningOf(call, name);
    if (meaning === 'failed') throw error;
    if (meaning === 'gone') progress.pair = { ...progress.pair, hostedZoneId: null };
    progress.obstacle = `${call.call}: ${name}: ${message}`;
  }
}

function refused(why: string): Error {
  return new Error(`${why} (docs/runbook.md#regions-not-connected)`);
}

/** Makes one call. Returns the id of a requested connection, or null. */
async function perform(call: PeeringCall, pair: Pair, { home, other }: PeeringFacts): Promise<string | null> {
  const { cluster, regions, hostedZoneId, tags = [] } = pair;
  const [homeRegion, secondRegion] = regions;
  switch (call.call) {
    case 'requestConnection':
      return home === null || other === null ? null : requestConnection(cluster, home, other, tags);
    case 'acceptConnection':
      await acceptConnection(call.connection.accepter === home?.vpcId ? homeRegion : secondRegion, call.connection.id);
      return null;
    case 'deleteConnection':
      await deleteConnection(homeRegion, call.connection.id);
      return null;
    case 'createRoute':
    case 'replaceRoute':
      await setRoute(call.call, call.region, call);
      return null;
    case 'deleteRoute':
      await deleteRoute(call.region, call.table, call.destination);
      return null;
    case 'associateZone':
      if (hostedZoneId !== null) await associateZone(hostedZoneId, secondRegion, secondVpcOf(pair));
      return null;
    case 'disassociateZone':
      if (hostedZoneId !== null) await disassociateZone(hostedZoneId, secondRegion, secondVpcOf(pair));
      return null;
  }
}
