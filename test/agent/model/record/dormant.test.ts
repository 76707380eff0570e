import { describe, expect, test } from '@jest/globals';
import { type DormantRecord, decideResume, isDormant, isSuperseded, type ResumeFacts } from '#model/record/dormant.ts';

const data: DormantRecord['data'] = {
  key: 'data/t/member-1.tar.gz',
  bytes: 1,
  sha256: 'ff',
  etcdVersion: '3.6.17',
  v2Api: false,
  member: 'i-old',
  clusterId: 'c',
  raftIndex: 7,
  storedAt: '2026-01-01T00:00:00.000Z',
};
const record: DormantRecord = { cluster: 'etcd', item: 'dormant', token: 1, data };
const claim = { instanceId: 'i-other', zone: 'eu-west-1a', claimedAt: '2026-01-02T00:00:00.000Z' };

const claimed = { record: { ...record, claim } };

test('a cluster is dormant from the storage of its data until its first member has restarted it', () => {
  expect([null, record, { ...record, claim }, { ...record, claim, resumedAt: 'then' }].map(isDormant)).toEqual([
    false,
    true,
    true,
    false,
  ]);
});

test('stored data supersedes that of all members but its source and the claimant, until the cluster starts', () => {
  expect(['i-1', 'i-old', 'i-other'].filter((name) => isSuperseded(claimed.record, name))).toEqual(['i-1']);
  expect(isSuperseded({ ...record, resumedAt: 'then' }, 'i-1')).toBe(false);
});

describe('a new instance', () => {
  test.each<[string, Partial<ResumeFacts>, string, string]>([
    ['claims the data', {}, 'claim', 'i-old saved at 2026-01-01'],
    [
      'starts with the data that it has claimed',
      { record: { ...record, claim: { ...claim, instanceId: 'i-1' } } },
      'start',
      '',
    ],
    ['waits while another instance has the claim', claimed, 'wait', 'i-other starts the cluster'],
    [
      'takes over the claim of a terminated instance',
      { ...claimed, claimantIsGone: true },
      'claim',
      'i-other, which had claimed it, is terminated',
    ],
    ['leaves the start to the home region', { leftToHome: true }, 'wait', 'an instance of the home region'],
  ])('%s', (_what, facts, action, reason) => {
    const decision = decideResume({ record, instanceId: 'i-1', claimantIsGone: false, leftToHome: false, ...facts });
    expect(decision.action).toBe(action);
    expect(decision.reason).toContain(reason);
  });
});
