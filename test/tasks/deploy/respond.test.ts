import { expect, test } from '@jest/globals';
import { slowTimes } from '../../../infra/local/aws/slowTimes.ts';
import { respondWith } from '../../../tasks/deploy/respond.ts';
import { fakeHttp, type Sent } from '../../fakes/http.ts';
import { awsError, eventOf, pauses, useScriptedAws } from '../scriptedAws.ts';

useScriptedAws();

/**
 * Returns the requests that CloudFormation receives.
 * @param ends their statuses or events; the last one repeats
 */
function cloudFormation(...ends: readonly (number | 'timeout' | 'error')[]) {
  const received: Sent[] = [];
  fakeHttp((request) => {
    const end = ends[received.push(request) - 1] ?? ends.at(-1) ?? 200;
    if (end === 'error') return new Error('reset');
    return end === 'timeout' ? end : [end];
  });
  return received;
}

const created = eventOf('Create', {});
const identity = { RequestId: 'request', StackId: created.StackId, LogicalResourceId: 'Resource' };

test('the outcome is sent to the signed URL, with its length in bytes and an empty content type', async () => {
  const received = cloudFormation();
  await respondWith(created, async () => ({ physicalId: 'id', data: { Name: 'é' } }));
  const body = JSON.stringify({ ...identity, Status: 'SUCCESS', PhysicalResourceId: 'id', Data: { Name: 'é' } });
  const headers = { 'content-type': '', 'content-length': body.length + 1 };
  expect(received).toMatchObject([{ url: created.ResponseURL, options: { method: 'PUT', headers }, body }]);
});

// A rollback deletes a resource seconds after its policy was created.
test.each(['Create', 'Update', 'Delete'] as const)(
  'denied work is retried for minutes, and then fails: %s',
  async (type) => {
    const received = cloudFormation();
    await respondWith(eventOf(type, {}), () => Promise.reject(awsError('AccessDenied')));
    const failed = { Status: 'FAILED', Reason: 'AccessDenied: refused by AWS', PhysicalResourceId: 'failed-request' };
    expect(received.map(({ body }) => JSON.parse(body))).toEqual([{ ...identity, ...failed }]);
    expect(pauses.reduce((sum, ms) => sum + ms, 0)).toBeGreaterThan(slowTimes.permissionMs);
  },
);

test.each(['x', '鍵', '\u0001'])('a response with a long reason of %j fits into 4,096 bytes', async (character) => {
  const received = cloudFormation();
  await respondWith(created, () => Promise.reject(new Error(`first ${character.repeat(5_000)} last`)));
  const [{ body = '' } = {}] = received;
  expect(Buffer.byteLength(body)).toBeLessThanOrEqual(4_096);
  expect(JSON.parse(body).Reason).toMatch(/^Error: first .* last$/);
});

test('a reason with eight refusals of quotas is sent whole', async () => {
  const [received, reason] = [cloudFormation(), 'x'.repeat(8 * 400)];
  await respondWith(created, () => Promise.reject(new Error(reason)));
  expect(received[0]?.body).toContain(reason);
});

test('a response that was not accepted is sent again, and still reports the success', async () => {
  const received = cloudFormation('error', 500, 200);
  await respondWith(created, async () => ({ physicalId: 'id' }));
  expect(received.map(({ body }) => JSON.parse(body).Status)).toEqual(['SUCCESS', 'SUCCESS', 'SUCCESS']);
});

test.each([
  [503, 'CloudFormation did not accept the response: HTTP 503'],
  ['timeout', 'CloudFormation did not accept the response within 10 s'],
  ['error', 'reset'],
] as const)('the function fails if all attempts to respond end with %s', async (event, message) => {
  cloudFormation(event);
  await expect(respondWith(created, async () => ({ physicalId: 'id' }))).rejects.toThrow(message);
});
