/** An image becomes that of all launches only after a member has run it. */
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { imagesOf } from '../../../infra/local/aws/ec2/images.ts';
import { imageParameter, imageRoles } from '../../../tasks/aws/imageParameters.ts';
import { readImage } from '../../../tasks/aws/images.ts';
import { acceptImage } from '../../../tasks/rotation/imageTrial.ts';
import { openTasksAws, type TasksAws } from '../localTasks.ts';

const [region, old, superseded, newest] = ['eu-west-1', 'ami-11111111', 'ami-22222222', 'ami-33333333'];
let aws: TasksAws;
beforeEach(async () => {
  const MAINTENANCE = JSON.stringify({ window: 'sun 03:00-05:00', imageSources: ['/newest'] });
  aws = await openTasksAws({ CLUSTER: 'etcd', TABLE: 'etcd-etcd', REGIONS: region, MAINTENANCE });
  const { context, services } = aws.localAws;
  for (const ImageId of [old, superseded, newest])
    imagesOf(context).put(ImageId, { ImageId, Architecture: 'x86_64', CreationDate: '2026-01-01T00:00:00Z' });
  services.ssm.parameters.put('/newest', 'String', newest, true);
  for (const role of imageRoles) services.ssm.parameters.put(imageParameter('etcd', role), 'String', old, true);
});
afterEach(() => aws.close());

test.each([
  ['the newest image', [{ ImageId: newest }], newest, 'accepted', newest],
  ['the image that was the newest at its launch', [{ ImageId: superseded }], superseded, 'accepted', superseded],
  ['the old image, which was the newest at its launch', [{ ImageId: old }], undefined, 'accepted', old],
  ['the old image', [{ ImageId: old }], newest, 'NoNewMember', old],
  ['an unknown image', [], newest, 'NoNewMember', old],
])('a new member with %s', async (_, instances, trialImage, outcome, image) => {
  const Reservations = [{ Instances: instances }];
  jest.spyOn(aws.localAws.services.ec2.operations, 'DescribeInstances').mockReturnValue({ Reservations });
  const ended = await acceptImage(region, 'i-new', 'test', trialImage).then(
    () => 'accepted',
    (error: Error) => error.name,
  );
  expect([ended, await readImage(region, 'proven'), await readImage(region, 'launch')]).toEqual([
    outcome,
    image,
    image,
  ]);
});
