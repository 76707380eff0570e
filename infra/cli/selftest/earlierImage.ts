/** Finds the image with which the cluster begins, so that its maintenance window has a newer one to install. */
import { EC2Client, type Filter, type Image, paginateDescribeImages } from '@aws-sdk/client-ec2';
import { listed } from '../../../tasks/aws/pages.ts';
import { getParameter } from '../../../tasks/aws/parameters.ts';
import { amazonLinuxParameter } from '../../cdk/members/image.ts';
import { parseSettings } from '../../cdk/settings/settings.ts';
import { patient } from './account.ts';
import type { Plan } from './plan.ts';

/** As in `al2023-ami-2023.8.20250804.0-kernel-6.1-x86_64`. */
const releaseInName = /(?<=^al2023-ami-2023\.)[\d.]+(?=-)/;

/** Returns the release of Amazon Linux before the newest one; null if the setting `image` names an id or another image. */
export async function findEarlierImage({ settings, regions: [home] }: Plan): Promise<string | null> {
  const parsed = parseSettings(settings);
  const source = parsed.home.image ?? amazonLinuxParameter(parsed);
  const id = source.startsWith('/') ? await getParameter(home, source) : null;
  if (id === null) return null;
  const [{ Name = '', OwnerId = '', CreationDate: newest = '' } = {}] = await describe([
    { Name: 'image-id', Values: [id] },
  ]);
  if (!releaseInName.test(Name)) return null;
  // Every account can publish an image with such a name.
  const releases = await describe([{ Name: 'name', Values: [Name.replace(releaseInName, '*')] }], [OwnerId]);
  const earlier = releases.filter(({ CreationDate = '' }) => CreationDate < newest);
  return (
    earlier.toSorted((a, b) => String(a.CreationDate).localeCompare(String(b.CreationDate))).at(-1)?.ImageId ?? null
  );
}

function describe(Filters: Filter[], Owners?: string[]): Promise<readonly Image[]> {
  return listed(paginateDescribeImages({ client: new EC2Client(patient) }, { Filters, Owners }), (page) => page.Images);
}
