import { clusterTag } from '../../agent/protocol.ts';
import { environment } from '../aws/environment.ts';
import { imageParameter, imageRoles } from '../aws/imageParameters.ts';
import { describeImages, readImage, writeImage } from '../aws/images.ts';
import { listInstances } from '../aws/instances.ts';
import { deleteParameter, tagParameter } from '../aws/parameters.ts';
import { isNeverCreated } from '../aws/record.ts';
import type { CustomResourceEvent, Outcome } from './respond.ts';
import { tagChangeOf } from './tagChange.ts';

/** The role's policy is only seconds old. Terraform's provider for AWS waits as long. */
const validationMs = 120_000;

/**
 * Custom resource with the parameters of a region's image. It keeps the image of the members, so that neither a
 * deployment nor its rollback brings an untried or an older one. `Newest` applies only if there is no such image.
 */
export async function handler(event: CustomResourceEvent): Promise<Outcome> {
  const { RequestType, StackId, ResourceProperties } = event;
  const region = StackId.split(':')[3] ?? '';
  const outcome = {
    physicalId: 'image',
    data: { ImageId: `resolve:ssm:${imageParameter(environment('CLUSTER'), 'launch')}` },
  };
  if (RequestType === 'Delete') {
    for (const role of imageRoles) await deleteParameter(region, imageParameter(environment('CLUSTER'), role));
    return outcome;
  }
  const { Newest = '', Architecture } = ResourceProperties;
  const proven = RequestType === 'Create' ? null : await readImage(region, 'proven');
  const tried = (await isNeverCreated()) ? [] : proven === null ? await runningImages(region) : [proven];
  const [image = Newest] = [...(await describeImages(region, tried))]
    .filter(([, { architecture }]) => architecture === Architecture)
    .sort(([, a], [, b]) => b.createdAtMs - a.createdAtMs)
    .map(([id]) => id);
  // `proven` is last, so that a repeated call writes both.
  if (image !== proven)
    for (const role of ['launch', 'proven'] as const) await writeImage(region, role, image, validationMs);
  for (const role of imageRoles)
    await tagParameter(region, imageParameter(environment('CLUSTER'), role), tagChangeOf(event));
  return outcome;
}

async function runningImages(region: string): Promise<readonly string[]> {
  const Filters = [
    { Name: `tag:${clusterTag}`, Values: [environment('CLUSTER')] },
    { Name: 'instance-state-name', Values: ['running'] },
  ];
  return (await listInstances(region, { Filters })).flatMap(({ ImageId }) => ImageId ?? []);
}
