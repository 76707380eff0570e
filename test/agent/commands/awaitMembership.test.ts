import { describe, expect, jest, test } from '@jest/globals';
import { awaitMemberGone, awaitNewMember } from '../../../agent/commands/awaitMembership.ts';
import type { Observation } from '../../../agent/duties/runtime/view/observe.ts';
import { inFakeTime, startMs } from '../../fakes/time.ts';
import { partly } from '../../partly.ts';
import { healthyMember } from '../model/members.ts';

interface View {
  readonly lists: readonly { readonly name: string; readonly isLearner?: boolean }[] | null;
  readonly unhealthy?: boolean;
}

const member = (name: string, isLearner = false) => ({ name, isLearner });
const known = [member('i-1'), member('i-2')];

/** A member that returns these views in order, and then repeats the last one. */
function seeing(...views: readonly View[]) {
  let index = 0;
  const context = {
    name: 'i-1',
    log: jest.fn(),
    receivedAtMs: startMs,
    withDataMs: (timeoutMs: number) => timeoutMs + 1_000,
    async observe(): Promise<Observation> {
      const { lists, unhealthy = false } = views[Math.min(index++, views.length - 1)] as View;
      const readAndWrite = unhealthy ? ({ ok: false, error: 'no leader' } as const) : ({ ok: true } as const);
      const status = { ...healthyMember, readAndWrite, members: lists?.map(({ name }) => name) ?? null };
      const members = lists?.map((one) => ({ id: `id-${one.name}`, isLearner: false, ...one })) ?? [];
      const about = { id: 'a', clusterId: 'c', clusterVersion: '3.5.0', isLeader: true, leaderId: 'a', members };
      return partly<Observation>({ pid: 7, status, member: lists === null ? null : about });
    },
  };
  return { context, reads: () => index };
}

const timeoutMs = 2_000;

test('a long wait for a member to join or leave logs that member once', async () => {
  const { context } = seeing({ lists: [...known, member('i-3', true)] });
  await inFakeTime(() => awaitNewMember({ knownMembers: ['i-1', 'i-2'], timeoutMs: 20_000 }, context));
  await inFakeTime(() => awaitMemberGone({ name: 'i-2', timeoutMs: 40_000 }, context));
  expect(context.log.mock.calls.map((line) => JSON.stringify(line))).toEqual([
    expect.stringMatching(/waits.*i-3.*learner/),
    expect.stringMatching(/waits.*i-2/),
  ]);
});

describe('a new member', () => {
  const wait = (views: readonly View[]) => {
    const { context, reads } = seeing(...views);
    return inFakeTime(() => awaitNewMember({ knownMembers: ['i-1', 'i-2'], timeoutMs }, context)).then((found) => ({
      ...found,
      reads: reads(),
    }));
  };

  test('has joined once it is a started voter and the member that reports it is healthy', async () => {
    const voter = [...known, member('i-3')];
    const found = await wait([
      { lists: known },
      { lists: null },
      { lists: [...known, member('')] },
      { lists: [...known, member('i-3', true)] },
      { lists: voter, unhealthy: true },
      { lists: voter },
    ]);
    expect(found).toMatchObject({ name: 'i-3', instanceId: 'i-3', reads: 6, waitedMs: 1_000 });
  });

  test.each<[View, string]>([
    [{ lists: known }, 'no new member'],
    [{ lists: [...known, member('i-3', true)] }, 'i-3, still a learner'],
    [{ lists: [...known, member('')] }, 'the member id-, which has not started'],
    [{ lists: [...known, member('i-3')], unhealthy: true }, 'i-3'],
  ])('that does not join causes a fault at the deadline, with what the cluster lists: %j', async (view, listed) => {
    const message = `no new member joined within 3 s; i-1 lists ${listed}`;
    expect(await wait([view])).toMatchObject({ fault: 'NoNewMember', message, ms: 3_000 });
  });
});

describe('a member that leaves', () => {
  const wait = (views: readonly View[]) => {
    const { context, reads } = seeing(...views);
    return inFakeTime(() => awaitMemberGone({ name: 'i-2', timeoutMs }, context)).then((gone) => ({
      ...gone,
      reads: reads(),
    }));
  };

  test('has left once a healthy member no longer lists it; an unreadable list proves nothing', async () => {
    const left = [member('i-1')];
    const gone = await wait([{ lists: known }, { lists: null }, { lists: left, unhealthy: true }, { lists: left }]);
    expect(gone).toMatchObject({ gone: 'i-2', reads: 4 });
  });

  test.each([
    [known, 'still lists it'],
    [null, 'is not healthy itself'],
  ])('that stays causes a fault at the deadline, which allows for comparing the data: %j', async (lists, why) => {
    const message = `the member i-2 did not leave within 3 s: i-1 ${why}`;
    expect(await wait([{ lists }])).toMatchObject({ fault: 'MemberNotGone', message, ms: 3_000 });
  });
});
