/** The command that the task sends to an agent. */
import { expect, test } from '@jest/globals';
import { awaitTiming } from '../../../tasks/regions/steps.ts';
import { held, lock, member, one, record, sent, useLocalCluster } from '../localCluster.ts';

useLocalCluster({ MEMBER_HEALTHY_TIMEOUT_SECONDS: '900' });

test.each([
  ['of all restarting members', ['i-1', 'i-2', 'i-3', 'i-4', 'i-5'], 5 * 900_000],
  ['of one member if none is listed', [], 900_000],
])('the command gets the timeout %s', async (_, members, timeoutMs) => {
  const timing = { heartbeatIntervalMs: 150, electionTimeoutMs: 1_500, roundTripMs: 80, members };
  member(one);
  await record({ lock });
  await awaitTiming({ ...held, member: one, timing, taskToken: 'token' });
  expect(sent.commands[0]?.input).toEqual({
    timing: { heartbeatIntervalMs: 150, electionTimeoutMs: 1_500 },
    timeoutMs,
  });
});
