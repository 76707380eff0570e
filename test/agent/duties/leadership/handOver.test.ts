import { expect, jest, test } from '@jest/globals';
import type { EtcdMembership } from '../../../../agent/clients/etcd/etcdMembership.ts';
import { handOver } from '../../../../agent/duties/leadership/handOver.ts';
import { partly } from '../../../partly.ts';
import { inOrder } from '../trace.ts';

test.each([
  [undefined, true],
  [new Error('timed out'), false],
])('a handover is sent to the leader, and returns whether it succeeded (%s)', async (answer, moved) => {
  const moveLeader = jest.fn(inOrder<undefined>(answer));
  const membership = jest.fn(() => partly<EtcdMembership>({ moveLeader }));
  expect(await handOver('b2', { address: 'leader', version: '3.5.36', membership, log: () => {} })).toBe(moved);
  expect(membership).toHaveBeenCalledWith(expect.objectContaining({ address: 'leader', version: '3.5.36' }));
  expect(moveLeader).toHaveBeenCalledWith('b2');
});
