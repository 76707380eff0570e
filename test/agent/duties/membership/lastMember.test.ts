/** An instance that may have the only copy of the data stays until another member or the bucket has it. */
import { describe, expect, jest, test } from '@jest/globals';
import { holdInstance, storeData } from '../../../../agent/duties/membership/lastMember.ts';
import type { LeavingContext } from '../../../../agent/duties/runtime/context.ts';
import type { Partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';
import { inOrder, noView } from '../trace.ts';

const noQuorum = { leaderId: null, readAndWrite: { ok: false }, members: ['i-1', 'i-2', 'i-3'] };
const withQuorum = { observe: inOrder({ status: { ...noQuorum, leaderId: 'a', readAndWrite: { ok: true } } }) };

const storeSurvivor = (context: LeavingContext) => storeData(context, { action: 'store', as: 'survivor', reason: '' });
const storeLastMember = (context: LeavingContext) =>
  storeData(context, { action: 'store', as: 'unwanted', reason: '' });

/** The parts of the agent of i-2. */
function parts(more: Partly<LeavingContext> = {}) {
  return contextWith({
    identity: { instanceId: 'i-2' },
    observe: inOrder({ status: noQuorum }),
    notes: { voters: () => null },
    dormancy: { store: async (isLast: () => Promise<boolean>) => ((await isLast()) ? 'stored' : 'wanted') },
    storeCopy: inOrder('copies/i-2'),
    enter: jest.fn(),
    clock: { sleep: jest.fn(async () => {}) },
    ...more,
  });
}

test('the hook is renewed only while the disk has data, and also after a failed renewal', async () => {
  const data = [false, true, true];
  const renewLifecycleAction = jest.fn(inOrder<never>(new Error('throttled')));
  await new Promise<void>((ended) => {
    const sleep = async () => {
      if (data.length > 0) return;
      held.end();
      ended();
    };
    const disk = { hasMember: () => data.shift() === true };
    const held = holdInstance(parts({ disk, instances: { renewLifecycleAction }, clock: { sleep } }));
  });
  expect(renewLifecycleAction).toHaveBeenCalledTimes(2);
});

describe('a member without a quorum', () => {
  test.each([
    ['goes once its data is stored', true, 'go'],
    ['stays if another member appears while etcd is stopped', false, 'wait'],
  ])('%s', async (_, gone, action) => {
    const others = inOrder({ others: [{ name: 'i-1', gone }], silentRegions: [] });
    expect((await storeSurvivor(parts({ others }))).action).toBe(action);
  });
});

describe('the last member', () => {
  test.each<[string, object, string, string]>([
    ['goes if no member is wanted', { ...noView, unwanted: true }, 'go', 'is uploaded for its next start'],
    ['stays if members are wanted again', { ...noView, unwanted: false }, 'wait', 'no longer 0'],
    ['stays if another member answers', { state: {} }, 'wait', 'no longer 0'],
    ['stays if the capacity is unknown', noView, 'wait', 'has not uploaded the final backup: no member answers'],
  ])('%s', async (_, view, action, reason) => {
    const step = await storeLastMember(parts({ readClusterView: inOrder(view) }));
    expect(step).toEqual({ action, reason: expect.stringContaining(reason) });
  });

  test('reports a failed upload until a later attempt succeeds', async () => {
    const dormancy = { store: jest.fn(inOrder<'stored'>(new Error('access denied'), 'stored')) };
    const context = parts({ dormancy, ...withQuorum });
    expect((await storeLastMember(context)).action).toBe('wait');
    expect(context.enter).toHaveBeenCalledWith('leaving', expect.stringContaining('uploading'));
    expect(context.reports.all()).toMatchObject([{ heading: 'last-copy-not-stored' }]);
    expect(context.clock.sleep).toHaveBeenCalledTimes(1);
    expect([(await storeLastMember(context)).action, context.reports.all()]).toEqual(['go', []]);
    expect(dormancy.store).toHaveBeenLastCalledWith(expect.anything(), true, {});
  });

  test.each(['behind', 'differs'] as const)('with "%s" goes only with a copy, even if the audit fails', async (why) => {
    const audit = jest.fn(inOrder<never>(new Error('throttled')));
    const storeCopy = inOrder(new Error('access denied'), 'copies/i-2');
    const context = parts({ dormancy: { store: inOrder(why) }, record: { audit }, storeCopy });
    expect((await storeLastMember(context)).action).toBe('wait');
    expect(await storeLastMember(context)).toEqual({
      action: 'go',
      reason: expect.stringMatching(/copies\/i-2. Only a recovery/),
    });
    expect(audit).toHaveBeenCalledTimes(1);
  });
});
