/** A member whose agent is asked for `HashKV`, which takes a minute. */
import { once } from 'node:events';
import { afterEach, expect, jest, test } from '@jest/globals';
import { createHashAnswering } from '../../../../agent/duties/comparison/fileHash/answerRequests.ts';
import type { HashFile } from '../../../../agent/duties/comparison/fileHash/hashProcess.ts';
import { createHashAside } from '../../../../agent/duties/stopping/hashAside.ts';
import { fakeOnly } from '../../../fakes/time.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

afterEach(() => void jest.useRealTimers());

/** Returns the state of the leader i-1 during its hash and afterwards, and its agent's last answer. */
async function request({ memberId = 'id-i-1', down = '', busyTurns = 0 } = {}) {
  fakeOnly(['setInterval', 'clearInterval']);
  const world = { leaderId: 'id-i-1', isDrained: false, renewals: 0 };
  const during: object[] = [];
  let [nowMs, turns] = [0, 0];
  let answer: object | null = null;
  const address = await startEtcdStub(1, (path) => {
    if (!path.endsWith('hashkv')) return {};
    world.renewals = 0;
    jest.advanceTimersByTime(60_000);
    during.push({ ...world, keepsTurn: world.renewals > 0 });
    return { hash: 7, compact_revision: 5 };
  });
  const version = '3.5.36';
  const members = [1, 2, 3].map((n) =>
    knownMember(`i-${n}`, { peerUrls: [`http://127.0.0.${n}:2380`], healthy: down !== `i-${n}` }),
  );
  const turn = { check() {}, renew: async () => void world.renewals++ };
  const context = contextWith({
    identity: { instanceId: 'i-1', address },
    clock: { monotonicMs: () => nowMs, awsMs: () => nowMs, sleep: async (ms) => (nowMs += ms) },
    supervisor: { version },
    record: {
      'hash-request': async () => ({
        at: new Date(0).toISOString(),
        revision: 9,
        timeoutMs: 0,
        byEtcd: { memberId, timeoutMs: 300_000 },
      }),
      async writeHash({ outcome }) {
        answer = outcome;
      },
    },
    turns: {
      take: async (_, work) => (turns++ < busyTurns ? { busy: 'i-2 restarts' } : { busy: null, ...(await work(turn)) }),
    },
    readClusterView: async () => ({ state: { members, version, leaderId: world.leaderId } }),
    observe: async () => ({ member: { id: 'id-i-1' }, status: { readAndWrite: { ok: true } } }),
    etcd: { membership: () => ({ moveLeader: async (leaderId: string) => void Object.assign(world, { leaderId }) }) },
  });
  const setDrained = (isDrained: boolean) => async () => void Object.assign(world, { isDrained });
  const draining = { drain: setDrained(true), undrain: setDrained(false) };
  await createHashAnswering(
    context,
    createHashAside(context, draining, async () => 60),
  )();
  return { during, after: world, answer };
}

const hashed = { state: 'hashed', hash: 7 };

test.each([0, 3])(
  'it leaves its clients and the leadership first, and returns afterwards: %i busy turns',
  async (busyTurns) => {
    expect(await request({ busyTurns })).toMatchObject({
      during: [{ isDrained: true, leaderId: 'id-i-2', keepsTurn: true }],
      after: { isDrained: false },
      answer: hashed,
    });
  },
);

test.each([{ down: 'i-3' }, { busyTurns: 1_000 }])(
  'it does not stall while the cluster needs it: %j',
  async (given) => {
    expect(await request(given)).toMatchObject({ during: [], answer: { state: 'failed' } });
  },
);

test('it ignores the request for another member', async () => {
  expect(await request({ memberId: 'id-i-2' })).toMatchObject({ during: [], answer: null });
});

test('the hash of a file ends when another request replaces its own', async () => {
  fakeOnly(['setInterval', 'clearInterval']);
  let at = 0;
  const context = contextWith({
    layout: { dataDir: '/data' },
    clock: { awsMs: () => 0 },
    record: {
      'hash-request': async () => ({ at: new Date(at++).toISOString(), revision: 9, timeoutMs: 300_000 }),
      async writeHash() {},
    },
    observe: async () => ({ member: { id: 'id-i-1' }, status: {} }),
  });
  const hashFile = jest.fn<HashFile>(async (_task, _timeoutMs, signal) => {
    setImmediate(() => jest.advanceTimersByTime(10_000));
    await once(signal ?? new EventTarget(), 'abort');
    return { state: 'failed', reason: 'killed' };
  });
  await createHashAnswering(context, jest.fn(), hashFile)();
  expect(hashFile.mock.calls[0]?.[2]?.aborted).toBe(true);
});
