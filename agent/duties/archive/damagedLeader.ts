/**
 * Gives up the leadership if the archive is behind or has a gap, and this member's log is damaged. The archiver reads
 * nothing beyond the damage, and the next leader continues from its own log.
 */
import { findLogDamage } from '#storage/dataArchive.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { Observation } from '../runtime/view/observe.ts';
import type { Archiving } from './archiving.ts';
import { noteLogDamage } from './damagedLog.ts';

/** A write is usually archived within half of this. */
const suspiciousLagMs = 10_000;
/** A check takes seconds of CPU time, and the usual cause of a lag is load. */
const checkAgainMs = 300_000;

/** Returns one round of the leader's agent. */
export function createLeaderLogCheck(
  context: AgentContext,
  archiving: Pick<Archiving, 'behindMs' | 'countGaps' | 'coverage' | 'ownSample'>,
): (own: Observation) => Promise<void> {
  const { identity, layout, record, clock } = context;
  let checkedAtMs = Number.NEGATIVE_INFINITY;
  let checkedGaps = 0;
  return async ({ member }) => {
    const isBehind = (archiving.behindMs() ?? 0) >= suspiciousLagMs;
    // The backup after a gap keeps the lag short.
    const hasNewGap = archiving.countGaps() > checkedGaps;
    if (!hasNewGap && (!isBehind || clock.monotonicMs() - checkedAtMs < checkAgainMs)) return;
    checkedAtMs = clock.monotonicMs();
    checkedGaps = archiving.countGaps();
    // A log whose newest file is gone has no wrong byte, but ends too early. After all disks were set back, the archive
    // is ahead of a sound log too.
    const leastIndex = Math.min(archiving.coverage()?.index ?? 0, archiving.ownSample()?.commit ?? 0);
    const damage = await findLogDamage(layout.dataDir, leastIndex);
    if (damage === null) return;
    // The backup of the only member reports the damage, and uploads a copy of the data.
    if (member?.members.length === 1) return record.requestBackup(clock.preciseMs());
    // leadership/leadership.ts then hands over.
    await record.relieve(identity.instanceId);
    noteLogDamage(context, member?.id ?? null, damage);
  };
}
