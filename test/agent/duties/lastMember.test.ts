/** An instance that may have the only copy of the data stays until another member or the bucket has it. */
import { describe, expect, test, vi } from 'vitest';
import {
  holdInstance,
  leaveToBest,
  othersContinue,
  reasonToStay,
  store,
  storeSurvivor,
} from '../../../agent/duties/lastMember.ts';
import type { LeaveOptions } from '../../../agent/duties/leaveOptions.ts';
import { createReports } from '../../../agent/duties/reports.ts';
import { knownMember } from '../etcd/members.ts';
import { inOrder, noView } from './trace.ts';

const noQuorum = { leaderId: null, readAndWrite: { ok: false }, members: ['i-1', 'i-2', 'i-3'] };
const withQuorum = { observe: inOrder({ seen: { ...noQuorum, leaderId: 'a', readAndWrite: { ok: true } } }) };
const log = (lastIndex: number) => ({ lastTerm: 2, lastIndex });
const other = (name: string, more: object = {}) => ({ name, state: 'running', gone: false, log: log(8), ...more });
const found = (others: readonly object[], silentRegions: readonly string[] = []) => ({ others, silentRegions });

/** The parts of the agent of i-2, whose log ends at 7. */
function parts({ record, ...more }: Record<string, unknown> = {}) {
  return {
    identity: { instanceId: 'i-2' },
    observe: inOrder({ seen: noQuorum }),
    others: inOrder(found([other('i-1')])),
    notes: { voters: () => null },
    supervisor: { crashLooping: false, keepsFailing: false, held: null },
    record: { readLog: inOrder(log(7)), isLeaving: inOrder(true), ...(record as object) },
    dormancy: { store: async (isLast: () => Promise<boolean>) => ((await isLast()) ? 'stored' : 'wanted') },
    storeCopy: inOrder('copies/i-2'),
    reports: createReports(),
    ...{ enter: vi.fn(), log: () => {}, clock: { sleep: vi.fn(async () => {}) }, ...more },
  } as unknown as LeaveOptions;
}

test('the hook is renewed only while the disk has data, and also after a failed renewal', async () => {
  const data = [false, true, true];
  const renewLifecycleAction = vi.fn(inOrder(new Error('throttled')));
  await new Promise<void>((ended) => {
    const sleep = async () => {
      if (data.length > 0) return;
      held.end();
      ended();
    };
    const disk = { hasMember: () => data.shift() };
    const held = holdInstance(parts({ disk, instances: { renewLifecycleAction }, clock: { sleep } }));
  });
  expect(renewLifecycleAction).toHaveBeenCalledTimes(2);
});

test.each([
  ['stays for a voter whose agent does not leave', {}, 0, expect.stringContaining('the agents of i-1 have not')],
  ['does not stay if a member is wanted', {}, 1, null],
  ['does not stay for a learner', { isLearner: true }, 0, null],
  ['does not stay for a foreign member', { foreign: true }, 0, null],
])('a member %s', async (_, first, wanted, reason) => {
  const seen = { members: [knownMember('i-1', first), knownMember('i-2')], regions: [{ wanted }] };
  expect(await reasonToStay(parts({ record: { isLeaving: inOrder(false) } }), seen as never)).toEqual(reason);
});

test.each<[string, object, object, boolean]>([
  ['are two of three voters', {}, {}, true],
  ['are one of three voters, beside an instance of this cluster', {}, { state: 'running' }, false],
  ['are one of three voters, beside an instance that is gone', {}, { gone: true }, false],
  ['are a voter and a learner', { isLearner: true }, {}, false],
])('whether foreign members continue alone if they %s', async (_, listed, third, continues) => {
  const members = [{ name: 'i-2' }, { name: 'a' }, { name: 'b', ...listed }];
  const others = inOrder(found([other('a', { state: null }), other('b', { state: null, ...third })]));
  expect(await othersContinue(parts({ observe: inOrder({ member: { members } }), others }))).toBe(continues);
});

describe('a member without a quorum', () => {
  const allGone = found([other('i-1', { gone: true })]);
  const listing = (...members: string[]) => inOrder({ seen: { ...noQuorum, members } });
  const only = (supervisor: object) => ({ observe: listing('i-2'), supervisor: { held: null, ...supervisor } });

  test.each<[string, Record<string, unknown>, string | undefined]>([
    ['stores its data if it was alone, and its etcd keeps failing', only({ keepsFailing: true }), 'go'],
    ['stores its data if it was alone, and its etcd may not start', only({ held: 'damaged' }), 'go'],
    ['does not store its data after it was removed', { observe: listing('i-1', 'i-3') }, undefined],
    [
      'stays if another member appears while etcd is stopped',
      { others: inOrder(allGone, found([other('i-1')])) },
      'wait',
    ],
  ])('%s', async (_, more, action) => {
    expect((await storeSurvivor(parts({ others: inOrder(allGone), ...more })))?.action).toBe(action);
  });

  test('leaves the data to a member with an equal log and a lower name', async () => {
    const step = await leaveToBest(parts({ others: inOrder(found([other('i-1', { log: log(7) })])) }));
    expect(step).toEqual({ action: 'go', reason: expect.stringMatching(/^i-1 stores the data.* is in copies\/i-2$/) });
  });

  test.each<[string, Record<string, unknown>]>([
    ['it answers reads again', withQuorum],
    ['it has not recorded its log', { record: { readLog: inOrder(null) } }],
    ['another member is not leaving', { record: { isLeaving: inOrder(false) } }],
    ['a region does not answer', { others: inOrder(found([other('i-1')], ['far'])) }],
    ['the log of a third member is unknown', { others: inOrder(found([other('i-1'), other('i-3', { log: null })])) }],
    ['the member with the lower name has a shorter log', { others: inOrder(found([other('i-1', { log: log(6) })])) }],
    ['the member with the longer log is gone', { others: inOrder(allGone) }],
  ])('does not leave the data to another one if %s', async (_, more) => {
    expect(await leaveToBest(parts(more))).toBeNull();
  });

  test('stays if its copy cannot be uploaded, and lets etcd run for 15 s before the next attempt', async () => {
    const options = parts({ storeCopy: inOrder(new Error('access denied')) });
    await expect(leaveToBest(options)).rejects.toThrow('access denied');
    expect(options.clock?.sleep).toHaveBeenCalledWith(15_000);
  });
});

describe('the last member', () => {
  test.each<[string, object, string, string]>([
    ['goes if no member is wanted', { ...noView, unwanted: true }, 'go', 'is stored for its next start'],
    ['stays if members are wanted again', { ...noView, unwanted: false }, 'wait', 'no longer 0'],
    ['stays if another member answers', { seen: {} }, 'wait', 'no longer 0'],
    ['stays if the capacity is unknown', noView, 'wait', 'not stored in the bucket: no member answers'],
  ])('%s', async (_, view, action, reason) => {
    const step = await store(parts({ readClusterView: inOrder(view) }));
    expect(step).toEqual({ action, reason: expect.stringContaining(reason) });
  });

  test('reports a failed upload until a later attempt, after 15 s, succeeds', async () => {
    const dormancy = { store: vi.fn(inOrder(new Error('access denied'), 'stored')) };
    const options = parts({ dormancy, ...withQuorum });
    expect((await store(options)).action).toBe('wait');
    expect(options.enter).toHaveBeenCalledWith('leaving', expect.stringContaining('uploading'));
    expect(options.reports.all()).toMatchObject([{ heading: 'last-copy-not-stored' }]);
    expect(options.clock?.sleep).toHaveBeenCalledWith(15_000);
    expect([(await store(options)).action, options.reports.all()]).toEqual(['go', []]);
    expect(dormancy.store).toHaveBeenLastCalledWith(expect.anything(), true);
  });

  test('that is behind the archive goes only with a copy in the bucket, even if the audit fails', async () => {
    const audit = vi.fn(inOrder(new Error('throttled')));
    const storeCopy = inOrder(new Error('access denied'), 'copies/i-2');
    const options = parts({ dormancy: { store: inOrder('behind') }, record: { audit }, storeCopy });
    expect((await store(options)).action).toBe('wait');
    expect(await store(options)).toEqual({
      action: 'go',
      reason: expect.stringMatching(/copies\/i-2. Start RecoverCluster/),
    });
    expect(audit).toHaveBeenCalledOnce();
  });
});
