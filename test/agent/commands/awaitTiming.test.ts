/** How long the agent waits for a member with new timing: the other members restart first, and each reads its data. */

import { expect, test } from '@jest/globals';
import { type AwaitTimingContext, awaitTiming } from '../../../agent/commands/awaitTiming.ts';
import { elapsedMs, inFakeTime, startMs } from '../../fakes/time.ts';
import { partly } from '../../partly.ts';
import { healthyMember } from '../model/members.ts';

const timing = { heartbeatIntervalMs: 150, electionTimeoutMs: 1_500 };

/** The timeout is 3 s, and the data takes 0.6 s. The member lists `members` only at first: then its etcd restarts. */
function waited({ restartMs = 60_000, members = 0, known = timing, status = {} }) {
  const context = partly<AwaitTimingContext>({
    identity: { instanceId: 'i-1' },
    receivedAtMs: startMs,
    withDataMs: (timeoutMs: number) => timeoutMs + 600,
    observe: async () => ({
      status: { ...healthyMember, ...status },
      member: elapsedMs() > 0 ? null : { members: Array(members).fill({}) },
    }),
    tuning: { current: () => ({ timing: known }), isPending: () => elapsedMs() < restartMs },
  });
  return inFakeTime(() => awaitTiming({ timing, timeoutMs: 3_000 }, context));
}

test('the wait ends once the member has restarted and is healthy', async () => {
  expect(await waited({ restartMs: 900 })).toEqual({ member: 'i-1', waitedMs: 900, ms: 900 });
});

test.each([
  [0, 3_600],
  [1, 3_600],
  [5, 6_000],
])('the timeout is extended for the data of each of %i listed members, to %i ms', async (members, ms) => {
  expect(await waited({ members })).toMatchObject({ fault: 'MemberNotHealthy', ms });
});

test.each([
  [{ restartMs: 0, known: { ...timing, heartbeatIntervalMs: 100 } }, 'i-1 has not read the heartbeat interval of 150'],
  [{ status: { leaderId: null } }, 'i-1 has not restarted with the heartbeat interval of 150 ms'],
  [{ restartMs: 0, status: { leaderId: null } }, '150 ms and is not healthy: i-1 sees no leader'],
])('after the timeout the fault names what is missing: %j', async (given, text) => {
  expect(await waited(given)).toMatchObject({ fault: 'MemberNotHealthy', message: expect.stringContaining(text) });
});
