/** Limits that AWS describes in prose, so that the API models do not have them. */
import { EventBridge } from '@aws-sdk/client-eventbridge';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { type LocalAws, openLocalAws } from '../../../../infra/local/aws/localAws.ts';
import { type CustomResourceEvent, respondWith } from '../../../../tasks/deploy/respond.ts';
import { newFolder } from '../../../folders.ts';
import { assemblyOf } from './regions/assembly.ts';

let localAws: LocalAws;
beforeAll(async () => {
  localAws = await openLocalAws({ folder: newFolder() });
});
afterAll(() => localAws.close());

test('the entries of PutEvents have less than 1 MB together', async () => {
  const { endpoint, credentials, context } = localAws;
  const client = new EventBridge({ endpoint, credentials, region: context.region });
  const entry = { Source: 'test', DetailType: 'test', Detail: JSON.stringify({ text: 'é'.repeat(100_000) }) };
  expect((await client.putEvents({ Entries: Array(5).fill(entry) })).Entries).toHaveLength(5);
  await expect(client.putEvents({ Entries: Array(6).fill(entry) })).rejects.toThrow('over the limit');
});

test('the response of a custom resource has at most 4,096 bytes', async () => {
  jest.spyOn(localAws.services.lambda, 'invoke').mockImplementation(async (_name, given) => {
    const event = given as CustomResourceEvent;
    const data = { Text: 'x'.repeat(event.RequestType === 'Create' ? Number(event.ResourceProperties.Length) : 0) };
    return { payload: await respondWith(event, async () => ({ physicalId: 'id', data })) };
  });
  function deploy(name: string, Length: number) {
    const resources = { Text: { Type: 'Custom::Text', Properties: { ServiceToken: 'function', Length } } };
    return localAws.deploy(assemblyOf(newFolder(), [{ name, resources }]));
  }
  await deploy('short', 3_500);
  await expect(deploy('long', 4_096)).rejects.toThrow('too long');
});
