/** When a follower takes the leadership because of the notes of the leader's agent. */
import { expect, test } from '@jest/globals';
import type { Coverage, PresenceRecord } from '#model/record/presence.ts';
import { createTakeover } from '../../../../agent/duties/leadership/takeoverDuties.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { awsAnswering, contextWith } from '../context.ts';

const names = ['i-a', 'i-b', 'i-c'];
const behind: Coverage = { clusterId: 'c1', index: 5, untilMs: 0, next: 'write' };
const withUnstoredPart = { unreachable: ['s3'], hasUnstoredPart: true, coverage: behind } as const;

/**
 * The agent of i-b, whose probes succeed. The leadership returns to i-a at once after each move.
 * @param note what the agent of i-a writes again and again
 */
function follower(note: Partial<PresenceRecord> | 'silent') {
  const world = { note, nowMs: 100_000, failedCalls: 0, winsClaim: true, hasUnstoredPart: false, moves: 0 };
  const members = names.map((name) => knownMember(name));
  const peers = names.map((address) => ({ address, version: '3.5.36', healthy: true }));
  const nowMs = () => world.nowMs;
  let coverage: Coverage | null = null;
  const context = contextWith({
    identity: { instanceId: 'i-b' },
    aws: {
      ...awsAnswering(async () => ({})),
      troubleCount: (service) => (service === 'dynamodb' ? world.failedCalls : 0),
    },
    record: {
      readPresence: async () => ({
        at: new Date(world.note === 'silent' ? 0 : world.nowMs).toISOString(),
        progress: { leads: true },
        unreachable: [],
        ...(world.note !== 'silent' && world.note),
      }),
      settings: async () => ({ hostedZone: { id: 'Z1' } }),
      leadership: async () => null,
      duties: async () => null,
      agentRelease: async () => null,
      claimTakeover: async () => world.winsClaim,
      audit: async () => {},
    },
    observe: async () => ({ member: { members } }),
    readClusterView: async () => ({ state: { members, peers, leaderId: 'id-i-a' } }),
    etcd: { membership: () => ({ moveLeader: async () => void world.moves++ }) },
    clock: { monotonicMs: nowMs, awsMs: nowMs, preciseMs: nowMs, sleep: async (ms) => (world.nowMs += ms) },
  });
  const sources: Parameters<typeof createTakeover>[1] = {
    ownSample: () => partly({ memberId: 'id-i-b', leaderId: 'id-i-a' }),
    diagnosis: () => ({ condition: 'serving' }),
    roundTripMs: () => null,
    unconnectedPeers: () => undefined,
    isOnlyMember: () => false,
    hasUnstoredPart: () => world.hasUnstoredPart,
    coverage: () => coverage,
    overdueWrite: () => null,
    adoptCoverage(ofLeader) {
      coverage = ofLeader;
    },
  };
  const takeover = createTakeover(context, sources, () => {});
  /** Lets time pass, and returns how often the leadership has moved meanwhile. */
  async function movesIn(seconds: number): Promise<number> {
    world.moves = 0;
    for (const endMs = world.nowMs + seconds * 1_000; world.nowMs < endMs; world.nowMs += 1_000)
      await takeover.watchSilentLeader();
    return world.moves;
  }
  return { world, movesIn };
}

test.each<[string, Parameters<typeof follower>[0], number]>([
  ['is silent', 'silent', 1],
  ['does not store a part', withUnstoredPart, 1],
  ['lacks Route 53', { unreachable: ['route53'], hasUnstoredPart: false }, 1],
  ['waits for a backup', { hasUnstoredPart: false, coverage: behind }, 0],
  ['stores its parts, while other calls of S3 fail', { ...withUnstoredPart, hasUnstoredPart: false }, 0],
  ['does not store a part without writes', { ...withUnstoredPart, coverage: { ...behind, next: 'nothing' } }, 0],
])("the takeovers if the leader's agent %s", async (_, note, moves) => {
  expect(await follower(note).movesIn(14)).toBe(moves);
});

test("silence does not count while the follower's own calls of DynamoDB fail", async () => {
  const { world, movesIn } = follower('silent');
  for (; world.failedCalls < 10; world.failedCalls++) expect(await movesIn(4)).toBe(0);
  expect(await movesIn(14)).toBe(1);
});

test('a follower that loses the claim leaves the leadership alone', async () => {
  const { world, movesIn } = follower('silent');
  world.winsClaim = false;
  expect(await movesIn(60)).toBe(0);
});

test('a follower takes over for the archive only once its own part is stored', async () => {
  const { world, movesIn } = follower(withUnstoredPart);
  world.hasUnstoredPart = true;
  expect(await movesIn(600)).toBe(0);
  world.hasUnstoredPart = false;
  expect(await movesIn(10)).toBe(1);
});

test('a follower with an unstored part still takes over from a silent agent', async () => {
  const { world, movesIn } = follower('silent');
  world.hasUnstoredPart = true;
  expect(await movesIn(14)).toBe(1);
});

test('takeovers that do not help the archive end, until it has been current again', async () => {
  const { world, movesIn } = follower(withUnstoredPart);
  expect(await movesIn(60)).toBeGreaterThan(0);
  expect(await movesIn(3_600)).toBe(0);
  world.note = { coverage: { ...behind, untilMs: world.nowMs } };
  await movesIn(4);
  world.note = withUnstoredPart;
  expect(await movesIn(14)).toBe(1);
});
