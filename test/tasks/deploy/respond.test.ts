import { expect, test } from '@jest/globals';
import { slowTimes } from '../../../infra/local/aws/slowTimes.ts';
import { respondWith } from '../../../tasks/deploy/respond.ts';
import { hangUp, mockAws, type Reply } from '../../agent/clients/aws/mockAws.ts';
import { deadlines } from '../../fakes/time.ts';
import { awsError, eventOf, pauses, useScriptedAws } from '../scriptedAws.ts';

useScriptedAws();

/**
 * Returns a function that responds to a server, and returns the requests that this has received.
 * @param replies the last one repeats
 */
function respondingTo(...replies: readonly Reply[]) {
  return async (...[event, work]: Parameters<typeof respondWith>) => {
    const { host, received } = await mockAws(replies);
    await respondWith({ ...event, ResponseURL: `http://${host}/signed?a=%2F` }, work);
    return received;
  };
}

const created = eventOf('Create', {});
const identity = { RequestId: 'request', StackId: created.StackId, LogicalResourceId: 'Resource' };

test('the outcome is sent to the signed URL, with its length in bytes and an empty content type', async () => {
  const received = await respondingTo()(created, async () => ({ physicalId: 'id', data: { Name: 'é' } }));
  const body = JSON.stringify({ ...identity, Status: 'SUCCESS', PhysicalResourceId: 'id', Data: { Name: 'é' } });
  const headers = { 'content-type': '', 'content-length': String(body.length + 1) };
  expect(received).toMatchObject([{ path: '/signed?a=%2F', method: 'PUT', headers, body }]);
});

// A rollback deletes a resource seconds after its policy was created.
test.each(['Create', 'Update', 'Delete'] as const)(
  'denied work is retried for minutes, and then fails: %s',
  async (type) => {
    const received = await respondingTo()(eventOf(type, {}), () => Promise.reject(awsError('AccessDenied')));
    const failed = { Status: 'FAILED', Reason: 'AccessDenied: refused by AWS', PhysicalResourceId: 'failed-request' };
    expect(received.map(({ body }) => JSON.parse(body))).toEqual([{ ...identity, ...failed }]);
    expect(pauses.reduce((sum, ms) => sum + ms, 0)).toBeGreaterThan(slowTimes.permissionMs);
  },
);

test.each(['x', '鍵', '\u0001'])('a response with a long reason of %j fits into 4,096 bytes', async (character) => {
  const received = await respondingTo()(created, () =>
    Promise.reject(new Error(`first ${character.repeat(5_000)} last`)),
  );
  const [{ body = '' } = {}] = received;
  expect(Buffer.byteLength(body)).toBeLessThanOrEqual(4_096);
  expect(JSON.parse(body).Reason).toMatch(/^Error: first .* last$/);
});

test('a reason with eight refusals of quotas is sent whole', async () => {
  const reason = 'x'.repeat(8 * 400);
  const received = await respondingTo()(created, () => Promise.reject(new Error(reason)));
  expect(received[0]?.body).toContain(reason);
});

test('a response that was not accepted is sent again, and still reports the success', async () => {
  const received = await respondingTo(hangUp, [500], [200])(created, async () => ({ physicalId: 'id' }));
  expect(received.map(({ body }) => JSON.parse(body).Status)).toEqual(['SUCCESS', 'SUCCESS', 'SUCCESS']);
});

test('the function fails if all attempts to respond fail or hang', async () => {
  const { expire } = deadlines();
  const respond = (reply: Reply) => respondingTo(reply)(created, async () => ({ physicalId: 'id' }));
  await expect(respond([503])).rejects.toThrow('HTTP 503');
  await expect(respond(hangUp)).rejects.toThrow('fetch failed');
  await expect(respond(expire)).rejects.toThrow('aborted');
});
