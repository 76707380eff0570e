import { expect, test, vi } from 'vitest';
import { handOver } from '../../../../agent/duties/upkeep/handOver.ts';
import { inOrder } from '../trace.ts';

test.each([
  [undefined, true],
  [new Error('timed out'), false],
])('a handover waits 7 s for the leader, and returns whether it succeeded (%s)', async (answer, moved) => {
  const moveLeader = vi.fn(inOrder(answer));
  const membership = vi.fn(() => ({ moveLeader }) as never);
  expect(await handOver('b2', { address: 'leader', version: '3.5.36', membership, log: () => {} })).toBe(moved);
  expect(membership).toHaveBeenCalledWith({ address: 'leader', version: '3.5.36', timeoutMs: 7_000 });
  expect(moveLeader).toHaveBeenCalledWith('b2');
});
