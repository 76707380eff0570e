import { environment } from '../aws/environment.ts';
import { getParameter } from '../aws/parameters.ts';
import { findSettings } from '../aws/record.ts';
import { stackStatus } from '../aws/stacks.ts';
import type { CustomResourceEvent, Outcome } from './respond.ts';

/**
 * Custom resource that keeps the defaults with which a cluster was created: a template cannot tell a new stack from an
 * existing one. For each property `FormerNAME`, its attribute `NAME` is that property or the property `NAME`. The choice
 * is its physical id, and its attribute `Defaults`. The former `ImageId` is the value of `FormerImageParameter`.
 */
export async function handler(event: CustomResourceEvent): Promise<Outcome> {
  const { RequestType, PhysicalResourceId = '', ResourceProperties: properties } = event;
  const Defaults = RequestType === 'Create' ? await chooseDefaults(event.StackId) : PhysicalResourceId;
  if (RequestType === 'Delete') return { physicalId: Defaults };
  const names = Object.keys(properties).flatMap((name) => /^Former(.+)/.exec(name)?.[1] ?? []);
  const chosen = names.map((name) => [name, properties[Defaults === 'former' ? `Former${name}` : name]]);
  const ImageId = properties.ImageId && Defaults === 'former' ? await readFormerImage(event) : properties.ImageId;
  return { physicalId: Defaults, data: { ...Object.fromEntries(chosen), ...(ImageId && { ImageId }), Defaults } };
}

async function readFormerImage({ StackId, ResourceProperties }: CustomResourceEvent): Promise<string> {
  // A rollback to the template of an earlier release has the id.
  const { FormerImageId, FormerImageParameter = '', ImageParameter, ImageId = '' } = ResourceProperties;
  const image = FormerImageId ?? (await getParameter(StackId.split(':')[3] ?? '', FormerImageParameter));
  if (image !== null) return image;
  // A rollback that fails would block all later deployments.
  if ((await stackStatus(StackId)).includes('ROLLBACK')) return ImageId;
  throw new Error(
    `AWS no longer publishes ${FormerImageParameter}: set etcd-appliance.image to ${ImageParameter}, which has a newer kernel`,
  );
}

async function chooseDefaults(stackId: string): Promise<'current' | 'former'> {
  if ((await stackStatus(stackId)) !== 'CREATE_IN_PROGRESS') return 'former';
  const [home] = environment('REGIONS').split(',');
  if (stackId.split(':')[3] === home) return 'current';
  // A second region can be new in a cluster that is not.
  const settings = await findSettings();
  return settings === null ? 'current' : (settings.defaults ?? 'former');
}
