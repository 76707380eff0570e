/** Remembers and reports that this member's log is damaged, until the member or the damage is gone. */
import { findLogDamage } from '#storage/dataArchive.ts';
import type { LogDamage } from '#storage/wal/damage.ts';
import { markersOnRoot, removeMarkers } from '../../host/markers.ts';
import type { AgentBasics } from '../runtime/basics.ts';

/** The damage ends when etcd has a raft snapshot in a later file of its log. */
const checkAgainMs = 600_000;

/** Notes the damage on the root volume, where the next agent finds it too. */
export function noteLogDamage(
  { layout, log }: Pick<AgentBasics, 'layout' | 'log'>,
  memberId: string | null,
  { message: reason }: LogDamage,
): void {
  log('log damaged', { reason }, 'error');
  markersOnRoot(layout.state).damagedLog.write({ memberId, reason });
}

/** Returns a function that updates the report, and returns whether the log of the member with this id is damaged. */
export function createDamageWatch(basics: AgentBasics): (memberId: string | null) => Promise<boolean> {
  const { identity, layout, reports, clock } = basics;
  let checkedAtMs: number | null = null;

  async function hasEnded(): Promise<boolean> {
    checkedAtMs ??= clock.monotonicMs();
    if (clock.monotonicMs() - checkedAtMs < checkAgainMs) return false;
    checkedAtMs = clock.monotonicMs();
    return (await findLogDamage(layout.dataDir)) === null;
  }

  /** Returns where the log is damaged; null if no damage is known. */
  async function readDamage(memberId: string | null): Promise<string | null> {
    const marker = markersOnRoot(layout.state).damagedLog;
    const noted = marker.read();
    if (noted === null) return null;
    // While etcd does not answer, the data may be away.
    if (memberId === null) return noted.reason;
    const isReplaced = noted.memberId !== null && noted.memberId !== memberId;
    if (!isReplaced && !(await hasEnded())) return noted.reason;
    removeMarkers(marker);
    checkedAtMs = null;
    return null;
  }

  return async (memberId) => {
    const reason = await readDamage(memberId);
    const text = `the WAL of ${identity.instanceId} is damaged: ${reason}. It makes no backups, and its etcd may not start again: replace the instance`;
    reports.set(
      'damaged log',
      reason === null ? [] : [{ text, heading: 'log-damaged', member: identity.instanceId, cause: reason }],
    );
    return reason !== null;
  };
}
