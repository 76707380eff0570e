/** A member that is due does not begin its defragmentation while the cluster cannot spare it. */
import { expect, jest, test } from '@jest/globals';
import { createOwnDefragmentation } from '../../../../agent/duties/space/defragmentOwn.ts';
import { buildLock } from '../../../../tasks/lock/decide/lockRules.ts';
import { partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

const settings = { defragmentAbovePercent: 50, defragmentFromMiB: 100, quotaMiB: 2_048 };
const holder = { cluster: 'etcd', execution: 'arn:rotation', nowMs: 0, leaseSeconds: 900, holderEnded: false };
const ofRotation = buildLock(null, { ...holder, purpose: 'RotateInstances', allowsJoining: true });

test.each<[string, object, object | null, boolean]>([
  ['nothing', {}, null, true],
  ["another member's differing data", { differs: true }, null, false],
  ['the lock of a rotation, which lets members join', {}, ofRotation, false],
  ['a lock that lets members restart', {}, { ...ofRotation, allowsRestarts: true }, false],
])('a defragmentation with %s in its way', async (_, other, lock, begins) => {
  // With five members, the quorum alone would allow it.
  const members = [1, 2, 3, 4, 5].map((n) => knownMember(`i-${n}`, n === 3 ? other : {}));
  const take = jest.fn(async () => ({ busy: 'another agent has the turn' }));
  const context = contextWith({
    identity: { instanceId: 'i-1', address: await startEtcdStub(1, () => '') },
    record: { lock: async () => lock },
    turns: { take },
    backups: { isRunning: false },
    readClusterView: async () => ({ state: { members, peers: [], leaderId: 'id-i-2', version: '3.5.36', settings } }),
    observe: async () => ({
      database: { bytes: 400 * 1024 ** 2, inUseBytes: 100 * 1024 ** 2 },
      status: { alarms: [], serverVersion: '3.5.36' },
    }),
    tuning: { settings: () => settings, isTrying: () => false },
  });
  const round = createOwnDefragmentation(context, partly({}));
  // One size alone does not show whether a compaction runs.
  for (const _ of [1, 2]) await round();
  expect(take).toHaveBeenCalledTimes(begins ? 1 : 0);
});
