/** Decides what the selftest deploys. */
import * as v from 'valibot';

import { getMinorFacts } from '#model/versions/minors.ts';
import { type GivenSettings, parseSettings, readFields, settingsFromContext } from '../../cdk/settings/settings.ts';
import { readSmallFile } from '../../package/smallFile.ts';
import { refusal } from '../shared/options.ts';
import type { Variant } from './options.ts';

type Context = Readonly<Record<string, unknown>>;

export interface Plan {
  readonly cluster: string;
  readonly regions: readonly [home: string, ...second: string[]];
  readonly settings: GivenSettings;
  /** The operator's context without the settings: feature flags, permissions boundary, qualifier of the bootstrap. */
  readonly context: Context;
}

export const upgrade = { from: getMinorFacts('3.5.0').latestPatch, to: getMinorFacts('3.6.0').latestPatch } as const;
/** Also with a preset that has fewer: a drill needs three. */
export const members = 3;
export const gatewayUser = { name: 'selftest', prefix: '/selftest/client/' } as const;

/** Settings that an account can require. All others can name the operator's cluster, its data or its network. */
const ofAccount = [
  'preset',
  'architecture',
  'instanceType',
  'image',
  'tags',
  'recoveryMemoryMiB',
  'recoveryStorageMiB',
] as const;
/** Settings that belong to the setting `vpcId`. */
const ofVpc = ['subnetIds', 'httpProxy', 'noProxy'] as const;

/** Where and when the selftest runs. */
export interface Occasion extends Variant {
  readonly region: string;
  readonly nowMs: number;
}

/** Pure. Throws `InvalidInput` if a setting that is used is invalid. */
export function planOf(cluster: string, context: Context, occasion: Occasion): Plan {
  const { region, secondRegion, vpcId, loadBalancer, nowMs } = occasion;
  if (secondRegion === region)
    throw refusal(`--second-region is ${region}, which is the home region; allowed: another region`);
  const given = settingsFromContext(context);
  const inOneRegion: GivenSettings = {
    ...pick(given, ofAccount),
    ...(vpcId === null ? newVpc(given) : existingVpc(given, cluster, vpcId)),
    ...(loadBalancer && { loadBalancer }),
    cluster,
    members,
    etcdVersion: upgrade.from,
    // Each member waits for this time before it stops.
    recordTtlSeconds: 1,
    maintenanceWindow: openWindow(nowMs),
    users: { [gatewayUser.name]: { readWrite: [gatewayUser.prefix], gateway: true } },
    auth: true,
  };
  const settings = secondRegion === null ? inOneRegion : inTwoRegions(inOneRegion, region, secondRegion);
  parseSettings(settings);
  const others = Object.entries(context).filter(([name]) => !name.startsWith('etcd-appliance'));
  const regions: Plan['regions'] = secondRegion === null ? [region] : [region, secondRegion];
  return { cluster, regions, settings, context: Object.fromEntries(others) };
}

/** `parseSettings` checks the values later. */
function pick(given: Context, names: readonly (keyof GivenSettings)[]): GivenSettings {
  return Object.fromEntries(names.flatMap((name) => (name in given ? [[name, given[name]]] : [])));
}

/** At most one NAT gateway: the operator's own cluster can use three of the account's five Elastic IP addresses. */
function newVpc(given: Context): GivenSettings {
  const { natGateways = 'preset' in given ? 0 : 1 } = readFields(pick(given, ['natGateways']));
  return { ...pick(given, ['zones']), natGateways: Math.min(natGateways, 1) };
}

/** The zone has a name of its own, so that it hides no name that the VPC resolves. */
function existingVpc(given: Context, cluster: string, vpcId: string): GivenSettings {
  return { ...(given.vpcId === vpcId && pick(given, ofVpc)), vpcId, hostedZone: { name: `${cluster}.internal` } };
}

/** The home region has the quorum. The id of an image is valid only there, but the name of a parameter can be in both. */
function inTwoRegions({ members: _, image, ...others }: GivenSettings, home: string, second: string): GivenSettings {
  const regions = [
    { region: home, members: members - 1, ...(image !== undefined && { image }) },
    { region: second, members: 1, ...(String(image).startsWith('/') && { image }) },
  ];
  return { ...others, regions };
}

/** The window has begun, so its schedule starts nothing before `window.ts` moves it. The margins allow a wrong clock. */
function openWindow(nowMs: number): string {
  const clockIn = (hours: number) => new Date(nowMs + hours * 3_600_000).toISOString().slice(11, 16);
  return `daily ${clockIn(-3)}-${clockIn(12)}`;
}

const form = v.object({ context: v.optional(v.record(v.string(), v.unknown()), {}) });

/** @throws Fault `InvalidInput` */
export function readContext(file: string): Context {
  try {
    return v.parse(form, JSON.parse(readSmallFile(file))).context;
  } catch (error) {
    throw refusal(`${file} cannot be read (${(error as Error).message}): fix it, or name another file with --cdk-json`);
  }
}
