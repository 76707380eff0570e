import { describe, expect, test } from '@jest/globals';
import type { LockRecord } from '#model/record/record.ts';
import { leaseToleranceMs, type RotationRecord, whyRotationIsAbandoned } from '#model/record/rotationRecord.ts';
import { resumeLeftovers } from '../../../../agent/duties/membership/rotationLeftovers.ts';
import { contextWith } from '../context.ts';

const rotation: RotationRecord = {
  cluster: 'etcd',
  item: 'rotation',
  token: 4,
  execution: 'first',
  reason: 'new image',
  beganAt: 'then',
  instances: ['i-1'],
  desiredCapacity: 3,
  suspended: ['AZRebalance', 'ReplaceUnhealthy'],
  replaced: [],
};
const now = 1_000_000_000;
const held: LockRecord = { cluster: 'etcd', item: 'lock', token: 4, holder: 'first', leaseUntilMs: now };

describe('a rotation is abandoned', () => {
  test.each<[string, RotationRecord | null, LockRecord | null, number, boolean]>([
    ['not if there was none', null, held, now, false],
    ['not before its lease ends', rotation, held, now - 1, false],
    ['not within the tolerance for clock differences', rotation, held, now + leaseToleranceMs, false],
    ['when its lease has expired', rotation, held, now + leaseToleranceMs + 1, true],
    ['when the lock was freed', rotation, { cluster: 'etcd', item: 'lock', token: 4 }, now - 1, true],
    ['when another operation has the lock', rotation, { ...held, token: 5, holder: 'x' }, now - 1, true],
    ['not if the group was restored', { ...rotation, restoredAt: 'then' }, null, now, false],
    ['not if it suspended nothing', { ...rotation, suspended: [] }, null, now, false],
  ])('%s', (_, begun, lock, nowMs, expected) => {
    expect(whyRotationIsAbandoned(begun, lock, nowMs) !== null).toBe(expected);
  });
});

describe('the leader’s agent', () => {
  async function round(
    suspendedProcesses: readonly string[],
    lock: LockRecord,
    begun: RotationRecord | null = rotation,
    settings: object | null = { groupName: 'members', regions: [] },
  ) {
    const resumed: [string, string, readonly string[]][] = [];
    const audited: string[] = [];
    await resumeLeftovers(
      contextWith({
        record: {
          rotation: async () => begun,
          lock: async () => lock,
          settings: async () => settings,
          audit: async ({ what }) => void audited.push(what),
        },
        instancesIn: (region) => ({
          group: async () => ({
            suspendedProcesses: region === 'home' || region === begun?.region ? suspendedProcesses : [],
          }),
          resumeProcesses: async (group, processes) => void resumed.push([region, group, processes]),
        }),
        identity: { homeRegion: 'home' },
        clock: { awsMs: () => now },
      }),
    );
    return { resumed, audited };
  }
  const free: LockRecord = { cluster: 'etcd', item: 'lock', token: 4 };

  test('resumes the processes that the rotation suspended and that are still suspended, and audits it', async () => {
    const { resumed, audited } = await round(['HealthCheck', 'AZRebalance'], free);
    expect(resumed).toEqual([['home', 'members', ['AZRebalance']]]);
    expect(audited).toEqual(['Auto Scaling processes resumed: AZRebalance']);
  });

  test('resumes them in the region that was rotated', async () => {
    const { resumed } = await round(['AZRebalance'], free, { ...rotation, region: 'other' });
    expect(resumed).toEqual([['other', 'members', ['AZRebalance']]]);
  });

  test('does nothing without suspended processes, an abandoned rotation, or settings', async () => {
    for (const none of [
      await round(['HealthCheck'], free),
      await round(['AZRebalance'], held),
      await round([], free, null),
      await round(['AZRebalance'], free, { ...rotation, restoredAt: 'then' }),
      await round(['AZRebalance'], free, rotation, null),
    ])
      expect(none).toEqual({ resumed: [], audited: [] });
  });
});
