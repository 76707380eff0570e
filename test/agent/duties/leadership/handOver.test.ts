import { expect, jest, test } from '@jest/globals';
import type { EtcdMembership } from '../../../../agent/clients/etcd/etcdMembership.ts';
import { handOver } from '../../../../agent/duties/leadership/handOver.ts';
import { partly } from '../../../partly.ts';
import { interventionsWith } from '../interventionsWith.ts';
import { inOrder } from '../trace.ts';

test.each([
  [undefined, true],
  [new Error('timed out'), false],
])('a handover is sent to the leader, and returns whether it succeeded (%s)', async (answer, moved) => {
  const moveLeader = jest.fn(inOrder<undefined>(answer));
  const membership = jest.fn(() => partly<EtcdMembership>({ moveLeader }));
  const { interventions } = interventionsWith({});
  const request = {
    leader: { address: 'leader', version: '3.5.36' },
    to: 'b2',
    move: 'handOver',
    why: 'it leaves',
  } as const;
  expect(await handOver(request, { membership, interventions, log: () => {} })).toBe(moved);
  expect(interventions.report().recent).toMatchObject(moved ? [{ why: 'it leaves' }] : []);
  expect(membership).toHaveBeenCalledWith(expect.objectContaining({ address: 'leader', version: '3.5.36' }));
  expect(moveLeader).toHaveBeenCalledWith('b2');
});
