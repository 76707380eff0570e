/** Which image a stack gets, also after AWS has withdrawn the one with the former kernel. */
import { expect, test } from '@jest/globals';
import { handler } from '../../../tasks/deploy/chooseDefaults.ts';
import { answer, awsError, eventOf, useScriptedAws } from '../scriptedAws.ts';

useScriptedAws();

const parameters = { ImageParameter: '/new', FormerImageParameter: '/old' };
const withImage = { ...parameters, ImageId: 'ami-new' };
const withdrawn = awsError('ParameterNotFound');
const published = ({ Name = '' }) => ({ Parameter: { Value: `ami-${Name.slice(1)}` } });

test.each([
  ['a current stack does not need the former image', 'current', withImage, withdrawn, 'ami-new'],
  ['a former stack keeps its kernel', 'former', withImage, published, 'ami-old'],
  ['a former stack with an image of its own needs neither', 'former', parameters, withdrawn, undefined],
  [
    'a rollback to an earlier release keeps its image',
    'former',
    { ...withImage, FormerImageId: 'ami-1' },
    published,
    'ami-1',
  ],
])('%s', async (_what, PhysicalResourceId, properties, GetParameter, image) => {
  answer({ GetParameter });
  expect((await handler(eventOf('Update', properties, { PhysicalResourceId }))).data?.ImageId).toBe(image);
});

test('a former stack whose image is withdrawn is refused with the setting that helps', async () => {
  answer({ GetParameter: withdrawn });
  await expect(handler(eventOf('Update', withImage, { PhysicalResourceId: 'former' }))).rejects.toThrow(
    'image to /new',
  );
});

test('the rollback of that deployment succeeds', async () => {
  answer({ GetParameter: withdrawn, DescribeStacks: { Stacks: [{ StackStatus: 'UPDATE_ROLLBACK_IN_PROGRESS' }] } });
  expect((await handler(eventOf('Update', withImage, { PhysicalResourceId: 'former' }))).physicalId).toBe('former');
});
