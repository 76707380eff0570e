import { tmpdir } from 'node:os';
import { expect, test } from '@jest/globals';
import type { RecordedData } from '#model/data/memberData.ts';
import { createBackups } from '../../../../agent/duties/archive/backups.ts';
import { healthyMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

const voters = ['own', 'old-1', 'old-2'].map((id) => ({ id, name: id, isLearner: false }));

/** Returns whether the member began a backup. The record refuses it, so that the test needs no etcd. */
async function begins(isLeader: boolean, foreign: readonly string[], split?: RecordedData['split']): Promise<boolean> {
  let begun = false;
  const context = contextWith({
    identity: { instanceId: 'i-1', address: '127.0.0.1' },
    layout: { dataDir: tmpdir(), state: tmpdir() },
    record: {
      backup: async () => null,
      'backup-request': async () => null,
      'restore-test': async () => null,
      archive: async () => null,
      settings: async () => null,
      bootstrap: async () => ({ createdAt: '1970-01-01T00:00:00Z' }),
      lock: async () => null,
      agreements: async () => null,
      data: async () => ({ findings: [], agreedVoters: [], ...(split && { split }) }),
      async replaceBackup() {
        begun = true;
        return false;
      },
    },
    observe: async () => ({ status: healthyMember, member: { id: 'own', isLeader, members: voters } }),
    clock: { preciseMs: () => Date.parse('2026-01-01T00:00:00Z') },
  });
  await createBackups(context).round(foreign);
  return begun;
}

test('the leader makes the daily backup if all other voters are foreign, since they make none', async () => {
  expect(await begins(true, ['old-1', 'old-2'])).toBe(true);
  expect(await begins(true, ['old-1'])).toBe(false);
});

test('no member makes a daily backup while the members hold different data without a majority', async () => {
  expect(await begins(false, [])).toBe(true);
  expect(await begins(false, [], { revision: 50, between: ['own', 'old-1'] })).toBe(false);
});
