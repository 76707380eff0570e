/** The image of a region's launch template. */
import type { Stack } from 'aws-cdk-lib';
import { type IMachineImage, MachineImage, OperatingSystemType, UserData } from 'aws-cdk-lib/aws-ec2';
import type { MaintenanceSettings } from '../../../tasks/aws/environment.ts';
import type { CapacityProps } from '../customResources/capacity.ts';
import { taggingParameters, tagsProperty } from '../customResources/customResources.ts';
import { joined, onAnything } from '../operations/grants.ts';
import { ofImageParameters } from '../operations/permissions.ts';
import type { Place } from '../settings/regions.ts';
import type { Settings } from '../settings/settings.ts';

/**
 * Returns the SSM parameter with the newest Amazon Linux. AWS ends the updates of each numbered kernel, and moves the
 * one named `default` to a newer release every year (Amazon Linux 2023 guide: kernel life cycle).
 */
export function amazonLinuxParameter({ architecture }: Settings): string {
  return `/aws/service/ami-amazon-linux-latest/al2023-ami-kernel-default-${architecture}`;
}

/** Returns the SSM parameter with the newest image; null if the setting is an id. */
function imageSource({ image }: Place, settings: Settings): string | null {
  if (image === undefined) return amazonLinuxParameter(settings);
  return image.startsWith('/') ? image : null;
}

export function maintenanceOf(settings: Settings): MaintenanceSettings {
  const { maintenanceWindow: window, patchEtcd, regions = [settings.home] } = settings;
  return { window, patchEtcd, imageSources: regions.map((place) => imageSource(place, settings)) };
}

/**
 * Returns the image. With a maintenance window, the template names a parameter of the cluster, which Auto Scaling
 * resolves at each launch (Auto Scaling guide: Use AWS Systems Manager parameters instead of AMI IDs in launch
 * templates). Maintenance then changes the image without CloudFormation, and needs no right to launch instances.
 */
export function createImage(
  scope: Stack,
  settings: Settings,
  place: Place,
  { create, resources }: Pick<CapacityProps, 'create' | 'resources'>,
): IMachineImage {
  const source = imageSource(place, settings);
  if (source === null) return named(place.image ?? '');
  const newest = MachineImage.fromSsmParameter(source);
  if (settings.maintenanceWindow === undefined) return newest;
  const kept = create('MemberImage', {
    properties: {
      Newest: newest.getImage(scope).imageId,
      Architecture: settings.architecture,
      ...tagsProperty(scope, settings.tags),
    },
    // The preflight's policy lets the same role read the record and the instances. Auto Scaling may use its
    // `ssm:GetParameters` to resolve the image when the role sizes the group.
    grant: joined(
      ofImageParameters(
        resources,
        [scope.region],
        'ssm:GetParameter',
        'ssm:GetParameters',
        'ssm:PutParameter',
        'ssm:DeleteParameter',
        ...taggingParameters,
      ),
      onAnything("EC2's Describe calls do not support resource-level permissions.", 'ec2:DescribeImages'),
    ),
  });
  return named(kept.getAtt('ImageId').toString());
}

function named(imageId: string): IMachineImage {
  return { getImage: () => ({ imageId, osType: OperatingSystemType.LINUX, userData: UserData.forLinux() }) };
}
