/** Ends an operation's wait for a command once the quorum is lost. Its timeout would keep the lock from a recovery. */

import { Fault } from '#model/reports/faults.ts';
import { holdsLock } from '#model/rules/lockRules.ts';
import type { CommandContext } from './commandContext.ts';

/**
 * Returns the fault for the state that waits; null if the cluster may have a quorum, or the operation does not judge losses.
 * @throws Error if the record cannot be read
 */
export async function findLostQuorum(
  fencingToken: number,
  { describe, readClusterView, record }: Pick<CommandContext, 'describe' | 'readClusterView' | 'record'>,
): Promise<Fault | null> {
  const { instanceId, answersReads, problems } = await describe();
  if (answersReads) return null;
  const lock = await record.read('lock');
  if (!lock?.allowsRepairs || !holdsLock(lock, fencingToken)) return null;
  const permanent = problems.find(({ heading }) => heading === 'quorum-permanently-lost');
  if (permanent !== undefined) return new Fault('MemberNotHealthy', permanent.text);
  const view = await readClusterView();
  // A sole member has no leader while it restarts.
  if (view.state !== null || !view.leaderless || view.alone) return null;
  return new Fault(
    'MemberNotHealthy',
    `${instanceId} has reached no member with a leader for a minute: the quorum is lost, or this instance is partitioned`,
  );
}
