/** Machine images, and the parameters that name them. */
import { EC2Client, paginateDescribeImages } from '@aws-sdk/client-ec2';
import { environment, maintenanceSettings } from './environment.ts';
import { type ImageRole, imageParameter } from './imageParameters.ts';
import { listed } from './pages.ts';
import { getParameter, putParameter } from './parameters.ts';
import { regions } from './regions.ts';
import { perMemberRegion } from './silentRegion.ts';

const client = perMemberRegion((region) => new EC2Client({ region }));

/** Returns images by id. The filter leaves out a deregistered one, while a request by id would fail for all. */
export async function describeImages(region: string, ids: readonly string[]) {
  const input = { Filters: [{ Name: 'image-id', Values: [...new Set(ids)] }], IncludeDeprecated: true };
  const pages = paginateDescribeImages({ client: client(region) }, input);
  const images = ids.length === 0 ? [] : await listed(pages, (page) => page.Images);
  return new Map(
    images.map(({ ImageId = '', CreationDate = '', Architecture }) => [
      ImageId,
      { createdAtMs: Date.parse(CreationDate), architecture: Architecture },
    ]),
  );
}

/**
 * Returns the image that a new cluster would get; null if the setting `image` is an id.
 * @throws Error if the parameter does not exist
 */
export async function readNewestImage(region: string): Promise<string | null> {
  const source = maintenanceSettings().imageSources[regions().indexOf(region)] ?? null;
  if (source === null) return null;
  const image = await getParameter(region, source);
  if (image === null) throw new Error(`the parameter ${source} does not exist in ${region}: correct the setting image`);
  return image;
}

/** Returns null if the region has no such parameter. */
export function readImage(region: string, role: ImageRole): Promise<string | null> {
  return getParameter(region, imageParameter(environment('CLUSTER'), role));
}

/** A validation usually takes a second. The trial of an image waits twice, and must end before its function's timeout. */
const usualWaitMs = 20_000;
const repeatAfterMs = 5_000;

/**
 * Sets a parameter, and waits until it has the value. Parameter Store validates an image after the call has returned,
 * and drops an invalid one without an error (Systems Manager API: PutParameter, DataType). It also drops a valid one
 * while the caller's `ec2:DescribeImages` is not in effect (github.com/aws/aws-sdk-java/issues/2919), so the write is
 * repeated.
 */
export async function writeImage(region: string, role: ImageRole, image: string, waitMs = usualWaitMs): Promise<void> {
  const name = imageParameter(environment('CLUSTER'), role);
  for (const deadline = Date.now() + waitMs; Date.now() < deadline;) {
    await putParameter(region, name, image, role === 'launch' ? 'aws:ec2:image' : 'text');
    if (await awaitValue(region, name, image)) return;
  }
  throw new Error(
    `Parameter Store did not accept ${image} for ${name}: check that the image is available in ${region}`,
  );
}

/** Returns false if the parameter does not get the value before the next write is due. */
async function awaitValue(region: string, name: string, value: string): Promise<boolean> {
  for (const deadline = Date.now() + repeatAfterMs; (await getParameter(region, name)) !== value;) {
    if (Date.now() > deadline) return false;
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
  return true;
}
