import { expect, test } from '@jest/globals';
import { AwsCallError } from '../../../../../agent/clients/aws/awsErrors.ts';
import type { Instances } from '../../../../../agent/clients/aws/group.ts';
import { withBackOff } from '../../../../../agent/duties/runtime/view/backOff.ts';
import { partly } from '../../../../partly.ts';

const throttled = new AwsCallError('RequestLimitExceeded', 'Request limit exceeded.');

/** EC2 of the region `near` fails with `world.error`. */
function regions(chance: number) {
  const world = { error: throttled as Error | null, nowMs: 0, sent: [] as string[] };
  const instancesIn = withBackOff(
    (region) => {
      async function send<Answer>(name: string, answer: Answer, fails = false): Promise<Answer> {
        world.sent.push(`${name} ${world.nowMs / 1_000}`);
        if (fails && region === 'near' && world.error !== null) throw world.error;
        return answer;
      }
      return partly<Instances>({
        group: () => send('group', {}),
        withTag: () => send('list', [], true),
        byId: () => send('one', null, true),
        completeLifecycleAction: () => send('complete', undefined),
      });
    },
    { monotonicMs: () => world.nowMs },
    () => chance,
  );
  /** Reads both services twice a second. @returns the seconds in which EC2 was called */
  async function until(second: number): Promise<readonly number[]> {
    world.sent = [];
    for (; world.nowMs < second * 1_000; world.nowMs += 500)
      await Promise.allSettled([instancesIn('near').group('g'), instancesIn('near').withTag('k', 'v')]);
    return world.sent.filter((one) => one.startsWith('list')).map((one) => Number(one.slice(5)));
  }
  return { world, instancesIn, until };
}

test.each([
  [0, [0, 1, 3, 7, 15, 30, 45, 60]],
  [1, [0, 2, 6, 14, 30, 60]],
])('the pauses double up to a limit, and depend on chance: %d', async (chance, seconds) => {
  expect(await regions(chance).until(61)).toEqual(seconds);
});

test('after an answer, the next pause is short again', async () => {
  const { world, until } = regions(1);
  await until(20);
  world.error = null;
  expect(await until(31)).toEqual([30, 30.5]);
  world.error = throttled;
  expect(await until(34)).toEqual([31, 33]);
});

test('other errors cause no pause', async () => {
  const { world, until } = regions(1);
  world.error = new AwsCallError('InternalError', 'try again');
  expect(await until(1)).toEqual([0, 0.5]);
});

test('during a pause all reads of the region fail, while writes and reads of another region are sent', async () => {
  const { world, instancesIn, until } = regions(1);
  await until(1);
  world.sent = [];
  await expect(instancesIn('near').group('g')).rejects.toBe(throttled);
  await expect(instancesIn('near').byId('i-1')).rejects.toBe(throttled);
  await instancesIn('near').completeLifecycleAction('g', 'hook', 'i-1');
  await instancesIn('far').byId('i-1');
  expect(world.sent).toEqual(['complete 1', 'one 1']);
});
