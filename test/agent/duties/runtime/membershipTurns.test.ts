/** Membership turns against a record in memory, with a simulated clock. */
import { beforeEach, describe, expect, jest, test } from '@jest/globals';
import type { MembershipTurn } from '#model/record/record.ts';
import type { ClusterRecord } from '../../../../agent/clients/aws/record.ts';
import { EtcdRefusal } from '../../../../agent/clients/etcd/etcdMembership.ts';
import { createMembershipTurns, type TurnInHand } from '../../../../agent/duties/runtime/membershipTurns.ts';
import { partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';

let turn: MembershipTurn | null;
let trail: { what: string; why: string }[];
let auditWorks: boolean;
let nowMs: number;

const clock = { monotonicMs: () => nowMs, awsMs: () => nowMs };
const record = partly<ClusterRecord>({
  read: async () => turn,
  async replaceTurn(before, after) {
    if (turn?.token !== before?.token || turn?.holder !== before?.holder) return false;
    turn = { ...after, cluster: 'c', item: 'membership' };
    return true;
  },
  async audit(entry: { what: string; why: string }) {
    if (!auditWorks) throw new Error('DynamoDB does not answer');
    trail.push(entry);
  },
});

beforeEach(() => {
  [turn, trail, auditWorks, nowMs] = [null, [], true, 1_000_000];
});

const turnsOf = (instanceId: string, through = record) =>
  createMembershipTurns(contextWith({ identity: { instanceId }, record: through, clock }));
const changes = async () => ({ changed: true, result: 'done' });
const changesNothing = async () => ({ changed: false, result: 'nothing' });

describe('a turn', () => {
  test('belongs to one agent, and is free after its release', async () => {
    const [a, b] = [turnsOf('i-a'), turnsOf('i-b')];
    await a.take('join', async () => {
      expect(await b.take('join', changes)).toEqual({ busy: 'i-a is changing the membership (join)' });
      return { changed: false, result: null };
    });
    expect(await b.take('join', changes)).toEqual({ busy: null, result: 'done' });
    expect(trail).toEqual([]);
  });

  test('in which etcd rejected the change does not count as a change', async () => {
    const refused = turnsOf('i-a').take('join', () => Promise.reject(new EtcdRefusal('unhealthy cluster')));
    await expect(refused).rejects.toThrow('unhealthy cluster');
    expect((await turnsOf('i-b').state()).sinceChangeMs).toBe(Number.POSITIVE_INFINITY);
    expect(await turnsOf('i-b').take('replace data', changes)).toEqual({ busy: null, result: 'done' });
  });

  test('that was never released is taken over after it expired, and audited', async () => {
    await new Promise<void>((begun) => {
      void turnsOf('i-a').take('remove 1f', () => {
        begun();
        return new Promise<never>(() => {});
      });
    });
    const b = turnsOf('i-b');
    expect(await b.take('join', changes)).toMatchObject({ busy: expect.stringContaining('i-a') });
    nowMs += 29_999;
    expect(await b.take('join', changes)).toMatchObject({ busy: expect.stringContaining('i-a') });
    nowMs += 1;
    expect(await b.take('join', changes)).toEqual({ busy: null, result: 'done' });
    expect(trail).toEqual([expect.objectContaining({ what: expect.stringContaining('the turn of i-a (remove 1f)') })]);
  });

  test('that failed is audited; it stays taken until the audit trail can be written', async () => {
    const a = turnsOf('i-a');
    const fails = () => a.take('leave', () => Promise.reject(new Error('no answer')));
    auditWorks = false;
    await expect(fails()).rejects.toThrow('no answer');
    expect(turn?.holder).toBe('i-a');
    await expect(a.take('leave', changes)).rejects.toThrow('DynamoDB does not answer');
    auditWorks = true;
    expect(await a.take('leave', changes)).toEqual({ busy: null, result: 'done' });
    expect(trail).toHaveLength(1);
    await expect(fails()).rejects.toThrow('no answer');
    expect(trail[1]?.why).toBe('no answer');
    expect(turn).toMatchObject({ changedAtMs: nowMs });
    expect(turn?.holder).toBeUndefined();
  });

  test('that added no member keeps the previous new member’s note', async () => {
    const first = { peerUrl: 'http://10.0.0.1:2380', instanceId: 'i-a' };
    const second = { peerUrl: 'http://10.0.0.2:2380', instanceId: 'i-b' };
    await turnsOf('i-a').take('join', changes, { newMember: first });
    await turnsOf('i-b').take('join', changesNothing, { newMember: second });
    expect((await turnsOf('i-c').state()).newMember).toEqual(first);
    await turnsOf('i-b').take('join', changes, { newMember: second });
    expect((await turnsOf('i-c').state()).newMember).toEqual(second);
  });

  test('keeps the note about foreign voters until a member leaves a cluster without them', async () => {
    const outside = { clusterId: 'c', names: ['old-1'], addresses: ['10.0.9.1'] };
    await turnsOf('i-a').take('leave', changes, { outside });
    await turnsOf('i-b').take('join', changes, { newMember: { peerUrl: '', instanceId: 'i-b' } });
    expect((await turnsOf('i-c').state()).outside).toEqual(outside);
    await turnsOf('i-a').take('leave', changes, { outside: null });
    expect((await turnsOf('i-c').state()).outside).toBeNull();
  });

  test('can be awaited', async () => {
    const a = turnsOf('i-a');
    const order: string[] = [];
    void a.take('join', async () => {
      await Promise.resolve();
      order.push('join');
      return { changed: true, result: null };
    });
    await a.settled();
    order.push('settled');
    expect(order).toEqual(['join', 'settled']);
  });
});

test('of two agents that find the turn free, only one runs its work', async () => {
  for (const token of [1, 2]) {
    const taken = await Promise.all(['i-a', 'i-b'].map((name) => turnsOf(name).take('join', changes)));
    expect([taken.map(({ busy }) => busy), turn?.token]).toEqual([[null, 'another agent took the turn first'], token]);
  }
});

test('each renewal increases the token, and the record gets no undefined field', async () => {
  const key = { cluster: 'c', item: 'membership' };
  await turnsOf('i-a').take('restart', async ({ renew }) => {
    nowMs += 5_000;
    await renew();
    expect(turn).toStrictEqual({ ...key, holder: 'i-a', purpose: 'restart', token: 2, untilMs: 1_035_000 });
    return changesNothing();
  });
  expect(turn).toStrictEqual({ ...key, token: 2 });
});

test('the result of the work is returned even if the turn cannot be released', async () => {
  const replaceTurn = jest.fn(record.replaceTurn);
  const taken = await turnsOf('i-a', { ...record, replaceTurn }).take('join', () => {
    replaceTurn.mockRejectedValue(new Error('throttled'));
    return changes();
  });
  expect([taken, turn?.holder, trail]).toEqual([{ busy: null, result: 'done' }, 'i-a', []]);
});

test('a change may begin only while 10 s of the turn are left', async () => {
  await turnsOf('i-a').take('join', async ({ check }) => {
    expect(turn?.untilMs).toBe(nowMs + 30_000);
    expect((await turnsOf('i-b').state()).drained).toBeNull();
    nowMs += 20_000;
    check();
    nowMs += 1;
    expect(check).toThrow('has expired (9999 ms are left)');
    return changes();
  });
});

test('the age of a change is the time that the agent has watched it, until its time stamp is a minute old', async () => {
  await turnsOf('i-a').take('join', changes);
  const [b, ages] = [turnsOf('i-b'), [] as number[]];
  for (const ms of [10_000, 50_000, 1]) {
    nowMs += ms;
    await turnsOf('i-a').take('restart', changesNothing);
    ages.push((await b.state()).sinceChangeMs);
  }
  expect(ages).toEqual([0, 50_000, 60_001]);
  await expect(turnsOf('i-a').take('leave', () => Promise.reject(new Error('no answer')))).rejects.toThrow();
  expect([turn?.changedAtMs, (await b.state()).sinceChangeMs]).toEqual([nowMs, 0]);
});

describe('a turn that restarts a member', () => {
  test('no longer drains it once the turn has expired', async () => {
    turn = { cluster: 'c', item: 'membership', token: 1, holder: 'i-a', drains: true };
    const b = turnsOf('i-b');
    expect((await b.state()).drained).toBe('i-a');
    nowMs += 30_000;
    expect((await b.state()).drained).toBeNull();
  });

  test('is renewed while it waits, and shows which member is drained', async () => {
    const [a, b] = [turnsOf('i-a'), turnsOf('i-b')];
    await a.take(
      'restart',
      async ({ check, renew }) => {
        expect((await b.state()).drained).toBe('i-a');
        for (let waited = 0; waited < 3; waited++) {
          nowMs += 25_000;
          await renew();
          expect(await b.take('join', changes)).toMatchObject({ busy: expect.stringContaining('i-a') });
        }
        check();
        return { changed: false, result: null };
      },
      { drains: true },
    );
    expect((await b.state()).drained).toBeNull();
    expect(await b.take('join', changes)).toEqual({ busy: null, result: 'done' });
  });

  test.each([0, 1])('expires for its own agent, too, 30 s after its last write (renewals: %i)', async (renewals) => {
    const a = turnsOf('i-a');
    const work = async ({ renew }: TurnInHand) => {
      if (renewals > 0) await renew();
      nowMs += 30_000;
      return { changed: false, result: (await a.state()).drained };
    };
    expect(await a.take('restart', work, { drains: true })).toEqual({ busy: null, result: null });
  });

  test('cannot be renewed once another agent has taken it', async () => {
    const [a, b] = [turnsOf('i-a'), turnsOf('i-b')];
    const late = a.take('restart', async ({ renew }) => {
      await b.state();
      nowMs += 30_000;
      await b.take('join', changes);
      await renew();
      return { changed: false, result: null };
    });
    await expect(late).rejects.toThrow('another agent has taken the turn');
  });
});
