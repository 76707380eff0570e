/**
 * Gives up the leadership if the archive is behind and this member's log is damaged. The archiver reads nothing beyond
 * the damage, and the next leader continues from its own log without a gap.
 */
import { findLogDamage } from '../../host/dataArchive.ts';
import type { AgentContext } from '../ground/context.ts';
import type { Observation } from '../ground/view/observe.ts';
import { noteLogDamage } from './damagedLog.ts';

/** A write is usually archived within half of this. */
const suspiciousLagMs = 10_000;
/** A check takes seconds of CPU time, and the usual cause of a lag is load. */
const checkAgainMs = 300_000;

/**
 * Returns one round of the leader's agent.
 * @param getBehindMs returns the lag of the archive; null: unknown
 */
export function createLeaderLogCheck(
  context: AgentContext,
  getBehindMs: () => number | null,
): (own: Observation) => Promise<void> {
  const { identity, layout, record, clock } = context;
  let checkedAtMs = Number.NEGATIVE_INFINITY;
  return async ({ member }) => {
    if ((getBehindMs() ?? 0) < suspiciousLagMs || clock.monotonicMs() - checkedAtMs < checkAgainMs) return;
    checkedAtMs = clock.monotonicMs();
    const damage = await findLogDamage(layout.dataDir);
    if (damage === null) return;
    // The backup of the only member reports the damage, and uploads a copy of the data.
    if (member?.members.length === 1) return record.requestBackup(clock.preciseMs());
    // leadership/leadership.ts then hands over.
    await record.relieve(identity.instanceId);
    noteLogDamage(context, member?.id ?? null, damage);
  };
}
