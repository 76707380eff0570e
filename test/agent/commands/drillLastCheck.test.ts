import { expect, jest, test } from '@jest/globals';
import type { CommandContext } from '../../../agent/commands/commandContext.ts';
import { afterLastCheck } from '../../../agent/commands/drill/lastCheck.ts';
import { inFakeTime } from '../../fakes/time.ts';
import { partly } from '../../partly.ts';
import { interventionsWith } from '../duties/interventionsWith.ts';
import { knownMember } from '../model/members.ts';

const nowMs = 10_000_000;
const lock = { holder: 'drill', token: 7, isDrill: true, leaseUntilMs: nowMs + 30_000 };

/** Runs the check in the leader of a healthy cluster. */
async function checkWith(readLock: () => Promise<object>, pause: object | null = null): Promise<object> {
  const members = ['i-a', 'i-b', 'i-c'].map((name) => knownMember(name));
  const take = async (_: string, work: (turn: object) => Promise<object>) => ({
    busy: null,
    ...(await work({ check() {} })),
  });
  const context = partly<CommandContext>({
    identity: { instanceId: 'i-a' },
    fencingToken: 7,
    clock: { awsMs: () => nowMs },
    record: { lock: readLock },
    ...interventionsWith({ record: { readPause: async () => pause, replacePause: async () => false } }),
    turns: { take } as object,
    readClusterView: async () => ({ state: { members, leaderId: 'id-i-a', regions: [], peers: [] } }),
  });
  const causeFailure = jest.fn(async () => {});
  const outcome = await inFakeTime(() => afterLastCheck(context, causeFailure));
  return { ...outcome, failures: causeFailure.mock.calls.length };
}

test('a drill that renews its lease causes its failure', async () => {
  expect(await checkWith(async () => lock)).toMatchObject({ failures: 1 });
});

test.each<[string, () => Promise<object>]>([
  ['its lease has lapsed', async () => ({ ...lock, leaseUntilMs: nowMs - 600_000 })],
  ['another drill holds the lock', async () => ({ ...lock, token: 8 })],
  ['the lock is not that of a drill', async () => ({ ...lock, isDrill: undefined })],
  ['the lock cannot be read', () => Promise.reject(new Error('throttled'))],
])('a drill causes no failure if %s', async (_, readLock) => {
  expect(await checkWith(readLock)).toMatchObject({ fault: 'UnsafeToStop', failures: 0 });
});

test('a drill causes no failure once an operator has paused the agents', async () => {
  expect(await checkWith(async () => lock, { minutes: 60 })).toMatchObject({ fault: 'UnsafeToStop', failures: 0 });
});
