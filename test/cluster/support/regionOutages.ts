/** What can fail in the regions of a cluster, as a whole or in part. Each function returns the one that ends its outage. */

import type { Disturbance } from '../../../infra/local/aws/wire/disturbanceRules.ts';
import type { TestCluster } from './cluster.ts';
import { darkenRegion } from './darkRegion.ts';
import { pause } from './instanceFaults.ts';

export type EndOutage = () => Promise<void>;
type Ends = readonly [from: string, to: string];

/** The table, the bucket, the signer, the passwords and the state machines exist only in the home region. */
const homeServices = ['dynamodb', 's3', 'lambda', 'secretsmanager', 'states'];

async function cut({ localAws: { links } }: TestCluster, all: readonly Ends[]): Promise<EndOutage> {
  for (const [from, to] of all) await links.set({ from, to, cut: true });
  return async () => {
    for (const [from, to] of all) await links.set({ from, to, cut: false });
  };
}

function disturb({ localAws }: TestCluster, rules: readonly Disturbance[]): EndOutage {
  const handles = rules.map((rule) => localAws.services.disturbances.add(rule));
  return async () => {
    for (const handle of handles) handle.remove();
  };
}

const joinEnds =
  (...ends: readonly EndOutage[]): EndOutage =>
  async () => {
    for (const end of ends) await end();
  };

const listBothWays = (one: string, other: string): readonly Ends[] => [
  [one, other],
  [other, one],
];

/** Cuts the link between two places, such as the peering of two regions. All APIs still answer. */
export function cutBetween(cluster: TestCluster, one: string, other: string): Promise<EndOutage> {
  return cut(cluster, listBothWays(one, other));
}

/** Drops the connections that one place opens to a port of another. Those in the other direction still work. */
export async function closePort(
  { localAws: { links } }: TestCluster,
  from: string,
  to: string,
  port: number,
): Promise<EndOutage> {
  await links.set({ from, to, closedPorts: [port] });
  return () => links.set({ from, to, closedPorts: [] });
}

/** Sets the round trip between two regions, or between a place and `peers`. */
export async function slowDown(
  { localAws: { links } }: TestCluster,
  one: string,
  other: string,
  roundTripMs: number,
): Promise<EndOutage> {
  const before = listBothWays(one, other).map(([from, to]) => {
    const { delayMs = 0 } = links.all().find((link) => link.from === from && link.to === to) ?? {};
    return { from, to, delayMs };
  });
  for (const link of before) await links.set({ ...link, delayMs: roundTripMs / 2 });
  return async () => {
    for (const link of before) await links.set(link);
  };
}

const serviceEffects = {
  fail: { kind: 'drop' },
  hang: { kind: 'delay', delayMs: 86_400_000 },
  error: { kind: 'error' },
  throttle: { kind: 'throttle' },
} as const;

export type ServiceFailure = keyof typeof serviceEffects;

/** Lets every call to one service of a region fail. Its members and its other services still work. */
export function failService(cluster: TestCluster, region: string, service: string, how: ServiceFailure): EndOutage {
  return disturb(cluster, [{ service, region, ...serviceEffects[how] }]);
}

function cutFromHomeServices(cluster: TestCluster): Promise<EndOutage> {
  const [, ...others] = cluster.localAws.links.regions();
  return cut(
    cluster,
    others.flatMap((region) => homeServices.map((service): Ends => [region, service])),
  );
}

/** The home region works, but reaches neither the members nor the APIs of the others, which still reach each other. */
export async function cutOffHome(cluster: TestCluster): Promise<EndOutage> {
  const [home = '', ...others] = cluster.localAws.links.regions();
  const links = others.flatMap((region) => listBothWays(home, region));
  const rules = others.flatMap((region) =>
    ['autoscaling', 'ec2', 'ssm'].map((service) => ({ service, region, kind: 'drop' }) as const),
  );
  return joinEnds(disturb(cluster, rules), await cut(cluster, links), await cutFromHomeServices(cluster));
}

/** As `darkenRegion`. With the home region, agents and tasks also lose the services that only it has. */
export async function takeRegionAway(cluster: TestCluster, region: string, apis: 'fail' | 'hang'): Promise<EndOutage> {
  const bringBack = await darkenRegion(cluster, region, apis);
  if (region !== cluster.localAws.context.region) return bringBack;
  const ofTasks = homeServices.map((service) => ({ service, caller: /:assumed-role\//, kind: 'drop' }) as const);
  return joinEnds(disturb(cluster, ofTasks), await cutFromHomeServices(cluster), bringBack);
}

/** Takes a region away from clients too, which no link between regions affects: its instances stop answering. */
export async function loseRegion(cluster: TestCluster, name: string): Promise<EndOutage> {
  const region = await cluster.localAws.region(name);
  const paused = await Promise.all((await region.instances()).map(({ instanceId }) => pause(region, instanceId)));
  return joinEnds(await takeRegionAway(cluster, name, 'fail'), async () => {
    for (const { end } of paused) end();
  });
}
