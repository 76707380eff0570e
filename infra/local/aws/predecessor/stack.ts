/** Creates the resources of a stack of the appliance: a launch template, an Auto Scaling group and a hosted zone. */

import { clientUrl } from '#model/dns/addresses.ts';
import { poll } from '../../../../agent/host/poll.ts';
import { zonesOf } from '../ec2/index.ts';
import type { LocalAws } from '../localAws.ts';
import { documents } from '../wire/documents.ts';
import { type ApplianceSettings, type EtcdRelease, oldImage, stackTag } from './appliance.ts';

export interface OldStackOptions extends EtcdRelease {
  readonly members: number;
  /** Default: as in the real appliance. */
  readonly roundMs?: number;
}

export interface OldStack {
  readonly stack: string;
  readonly group: string;
  readonly hostedZoneId: string;
  readonly domain: string;
  /** Client URLs of the first members. */
  readonly endpoints: readonly string[];
}

export const oldNames = {
  stack: 'etcd-cluster-release',
  group: 'etcd-cluster-release-AppServer',
  domain: 'release.stups.example',
} as const;

const templateId = 'lt-stups';
const usualRoundMs = 30_000;
/** An instance that misses the first start waits for a round, and the leader writes DNS in the next one. */
const roundsToStart = 5;

/** Creates the stack, unless it exists, and waits until its DNS names answer with all members. */
export async function openOldStack(localAws: LocalAws, options: OldStackOptions): Promise<OldStack> {
  const stacks = documents<OldStack>(localAws.context.database, 'predecessor_stacks');
  const known = stacks.get(oldNames.stack);
  if (known !== null) return known;
  const { members, roundMs = usualRoundMs } = options;
  const { zones } = localAws.services.route53;
  const zone =
    zones.all().find(({ callerReference }) => callerReference === oldNames.stack) ??
    zones.create({ name: 'stups.example', callerReference: oldNames.stack, vpcs: [] });
  if (localAws.services.autoscaling.group(oldNames.group) === null)
    createGroup(localAws, members, { ...options, roundMs, zoneId: zone.id, domain: oldNames.domain });
  const addresses = () => zones.get(zone.id).recordSets.find(({ Type }) => Type === 'A')?.ResourceRecords ?? [];
  const longestMs = (localAws.context.slow?.bootMs ?? 0) + roundsToStart * Math.max(roundMs, usualRoundMs);
  const failure = `the old cluster has not started within ${longestMs / 1_000} s: see aws.log in the data folder`;
  await poll({ everyMs: 200, withinMs: longestMs }, async () => (addresses().length < members ? failure : null));
  const endpoints = addresses().map(({ Value = '' }) => clientUrl(Value));
  const created = { ...oldNames, hostedZoneId: zone.id, endpoints: endpoints.sort() };
  stacks.put(created.stack, created);
  return created;
}

/** Gives new instances the next release of etcd. An upgrade is this update, and then a rotation by the operator. */
export function updateOldStack({ services }: LocalAws, release: EtcdRelease): void {
  const template = services.network.templates.get(templateId);
  const [launchData] = template?.versions ?? [];
  if (template === null || launchData === undefined) throw new Error(`the stack ${oldNames.stack} does not exist`);
  const settings: ApplianceSettings = JSON.parse(Buffer.from(launchData.UserData ?? '', 'base64').toString());
  const previous = { binary: settings.binary, version: settings.version };
  const UserData = encodeUserData({ ...settings, ...release, previous });
  services.network.templates.put(templateId, { ...template, versions: [{ ...launchData, UserData }] });
}

/** Returns the settings of a new stack that adopts the old one. */
export function adoptionSettings({ stack, endpoints, domain, hostedZoneId }: Omit<OldStack, 'group'>) {
  return { adopt: { endpoints, stack }, legacyNames: { domain, hostedZoneId }, clientCidrs: ['127.0.0.0/8'] };
}

const encodeUserData = (settings: ApplianceSettings) => Buffer.from(JSON.stringify(settings)).toString('base64');

function createGroup({ services, context }: LocalAws, size: number, settings: ApplianceSettings): void {
  const { stack: name, group } = oldNames;
  services.network.profiles.put(name, {
    name,
    arn: `arn:aws:iam::${context.account}:instance-profile/${name}`,
    roleName: name,
  });
  const UserData = encodeUserData(settings);
  const versions = [{ ImageId: oldImage, InstanceType: 't2.small', UserData, IamInstanceProfile: { Name: name } }];
  const launchTemplate = { id: templateId, name, version: '1' };
  services.network.templates.put(launchTemplate.id, { id: launchTemplate.id, name, versions });
  services.autoscaling.createGroup({
    name: group,
    minSize: size,
    maxSize: size,
    desiredCapacity: size,
    launchTemplate,
    tags: { [stackTag]: name },
    subnets: zonesOf(context.region).map((zone) => ({ subnetId: `subnet-stups-${zone}`, zone, vpcId: 'vpc-stups' })),
  });
}
