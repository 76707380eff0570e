/**
 * Exactly one instance starts a cluster without members. Another one takes over only if the first can no longer start
 * it.
 */
import { expect, test } from '@jest/globals';
import type { DormantRecord } from '#model/record/dormant.ts';
import type { RecoveringRecord } from '#model/record/recoveryRecord.ts';
import { createResumption, type FirstMember } from '../../../../agent/duties/archive/resume.ts';
import { partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';

const data = { key: 'k', member: 'i-old', storedAt: '2026-01-01T00:00:00Z', etcdVersion: '3.6.17' };
const first = partly<FirstMember>({ prepareTransport: async () => 'plain' });

function world() {
  let dormant = partly<DormantRecord>({ token: 1, data });
  let recovering: Pick<RecoveringRecord, 'token' | 'folder'> | null = null;
  let nowMs = 0;
  const states = new Map<string, string>();
  /** Instances with the data on their disk. */
  const loaded = new Set<string>();
  const record = {
    dormant: async () => dormant,
    recovering: async () => recovering,
    lock: async () => ({ token: 1, holder: 'execution' }),
    async replaceDormant(before: DormantRecord | null, after: object) {
      if (before?.token !== dormant.token) return false;
      dormant = partly<DormantRecord>({ ...after, token: before.token + 1 });
      return true;
    },
  };
  const instance = (instanceId: string) =>
    createResumption(
      contextWith({
        identity: { instanceId, zone: 'eu-west-1a', region: 'eu-west-1', homeRegion: 'eu-west-1' },
        metadata: { targetLifecycleState: async () => 'InService' },
        record,
        instancesIn: () => ({ byId: async (id: string) => ({ state: states.get(id) ?? 'running' }) }),
        layout: { dataDir: '/data' },
        disk: { hasMember: () => loaded.has(instanceId) },
        clock: { monotonicMs: () => nowMs, epochMs: () => nowMs, sleep: async () => {} },
      }),
    );
  return {
    instance,
    states,
    loaded,
    claimant: () => dormant.claim?.instanceId,
    recover(folder: string) {
      recovering = { token: 1, folder };
    },
    pass(ms: number) {
      nowMs += ms;
    },
  };
}

test('one of three concurrent instances gets the claim', async () => {
  const { instance, claimant } = world();
  const all = ['i-1', 'i-2', 'i-3'].map(instance);
  await Promise.all(all.map((one) => one.step(first)));
  expect(claimant()).toBe('i-1');
  expect(await all[1]?.step(first)).toMatchObject({ spec: null, reason: expect.stringContaining('i-1 starts the') });
});

test('no instance claims data that RecoverCluster replaces', async () => {
  const { instance, claimant, recover } = world();
  recover('other/');
  expect(await instance('i-1').step(first)).toEqual({ spec: null, reason: 'RecoverCluster chooses other data' });
  expect(claimant()).toBeUndefined();
  recover('k');
  await instance('i-1').step(first);
  expect(claimant()).toBe('i-1');
});

test('a silent instance keeps its claim; a terminated one loses it after EC2 reported that for 5 s', async () => {
  const { instance, states, claimant, pass } = world();
  const [one, two] = [instance('i-1'), instance('i-2')];
  await one.step(first);
  pass(3_600_000);
  await two.step(first);
  expect(claimant()).toBe('i-1');
  states.set('i-1', 'terminated');
  await two.step(first);
  expect(claimant()).toBe('i-1');
  pass(5_000);
  await two.step(first);
  expect(claimant()).toBe('i-2');
});

const failing = partly<FirstMember>({
  origin: { etcdVersion: '3.6.17' },
  prepareTransport: () => Promise.reject(new Error('no space')),
});

test('an instance that cannot load the data leaves it to another one, and tries again after 30 s', async () => {
  const { instance, claimant, pass } = world();
  const [one, two] = [instance('i-1'), instance('i-2')];
  await one.step(failing);
  expect(claimant()).toBe('i-1');
  expect(await one.step(failing)).toMatchObject({
    spec: null,
    reason: expect.stringMatching(/i-1 could not.*no space/),
  });
  expect(claimant()).toBeUndefined();
  await one.step(failing);
  expect(claimant()).toBeUndefined();
  await two.step(failing);
  expect(claimant()).toBe('i-2');
  await two.step(failing);
  pass(30_000);
  await one.step(failing);
  expect(claimant()).toBe('i-1');
});

test('an instance with the data on its disk keeps the claim, whatever failed after that', async () => {
  const { instance, claimant, loaded } = world();
  const one = instance('i-1');
  await one.step(failing);
  loaded.add('i-1');
  await expect(one.step(failing)).rejects.toThrow('no space');
  expect(claimant()).toBe('i-1');
});
