/** Reads the images and scheduled events of the instances, and the releases of etcd. */

import { preferredNode } from '#model/versions/platforms.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { maintenanceSettings, readMemberArch } from '../aws/environment.ts';
import type { GroupState } from '../aws/group.ts';
import { readPlacement } from '../aws/group.ts';
import { describeImages, readNewestImage } from '../aws/images.ts';
import { listInstances, readScheduledEvents } from '../aws/instances.ts';
import { listReleases } from '../aws/objects.ts';
import { homeRegion } from '../aws/regions.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import type { PreflightFacts } from '../rotation/decide/rotationPreflight.ts';
import type { MaintainedInstance, MaintenanceFacts } from './decide/facts.ts';
import { findReleases } from './findReleases.ts';
import { readLaunchImage } from './launchImage.ts';

/** @param known releases that earlier checks have found */
export async function readMaintenanceFacts(
  { groups, reports }: PreflightFacts,
  known: MaintenanceFacts['releases'],
): Promise<MaintenanceFacts> {
  const { window, patchEtcd } = maintenanceSettings();
  const reported = reports.flatMap(({ description }) => description?.etcd.version ?? []).sort(compareVersions);
  const versions = reported.length === reports.length ? reported : null;
  const stored = (await listReleases()).filter(({ arch }) => arch === readMemberArch()).map(({ version }) => version);
  const [instances, { subnetIds }, found] = await Promise.all([
    Promise.all(groups.map(instancesOf)),
    readPlacement(homeRegion()),
    versions?.[0] === undefined ? { releases: known, newerMinors: 0 } : findReleases(versions[0], stored, known),
  ]);
  return {
    nowMs: Date.now(),
    window,
    patchEtcd,
    instances: instances.flat(),
    zones: subnetIds.length,
    versions,
    ...found,
    platforms: {
      // Lambda guide: Defined runtime environment variables.
      lambdaRuntime: process.env.AWS_EXECUTION_ENV?.replace('AWS_Lambda_', '') ?? '',
      nodes: reports.map(({ description }) => description?.node ?? preferredNode),
    },
  };
}

async function instancesOf(group: GroupState): Promise<readonly MaintainedInstance[]> {
  const { region } = group;
  const Values = [...stayingIds([group])];
  if (Values.length === 0) return [];
  const instances = await listInstances(region, { Filters: [{ Name: 'instance-id', Values }] });
  const [images, events, launch, newestImage] = await Promise.all([
    describeImages(
      region,
      instances.flatMap(({ ImageId }) => ImageId ?? []),
    ),
    readScheduledEvents(
      region,
      instances.flatMap(({ InstanceId }) => InstanceId ?? []),
    ),
    readLaunchImage(region),
    readNewestImage(region),
  ]);
  return instances.map(({ InstanceId: instanceId = '', ImageId: image = '', Placement, LaunchTime }) => ({
    instanceId,
    zone: Placement?.AvailabilityZone ?? '',
    image,
    imageFromMs: images.get(image)?.createdAtMs ?? Number(LaunchTime),
    launchImage: launch.image,
    isLaunchImageGone: launch.isGone,
    allowsTrial: launch.allowsTrial,
    newestImage,
    event: events.get(instanceId) ?? null,
  }));
}
