/** Decides whether a cluster that has started from stored data is a success, and what its operator must know. Pure. */
import { durationUnits } from '../formats/durations.ts';
import type { DormantRecord } from '../record/dormant.ts';

/** The cluster is a failure with this alarm. */
export const corruptText =
  'etcd has marked its data as corrupt, so it refuses all writes (alarm CORRUPT). Restore another state, or check the keys and run etcdctl alarm disarm (docs/runbook.md#data-marked-as-corrupt)';

/** The cluster is a success with this alarm: its data is right, and clients can make room. */
export const noSpaceText =
  'the cluster has the alarm NOSPACE: it serves reads and deletions, and refuses other writes and new leases. The agents disarm it once every database has room (docs/runbook.md#no-space)';

/** Returns a sentence for each promise that the start from stored data has not kept, such as lost writes. */
export function describeShortfalls({
  data,
  shortfalls = [],
}: Pick<DormantRecord, 'data' | 'shortfalls'>): readonly string[] {
  const { loss, damagedObject, doubt = [], warnings = [] } = data;
  const damaged = `${damagedObject} is damaged, so the writes that only the archive had from there on are lost`;
  // An item from before 1.1 has only the object.
  const lost = loss?.text ?? (damagedObject === undefined ? [] : damaged);
  return shortfalls.map(({ text }) => text).concat(lost, doubt, warnings);
}

/** How long a shortfall is reported. It ends when all clients have restarted, which the agents cannot see. */
export const shortfallsReportedMs = 86_400_000;

/** Returns how old the data of a clone is; null for other data. A copy can have ended long before its source. */
export function describeCloneAge({ storedAt, clonedAt }: DormantRecord['data']): string | null {
  if (clonedAt === undefined) return null;
  const ageMs = Date.parse(clonedAt) - Date.parse(storedAt);
  const { s, m, h, d } = durationUnits;
  const unit = [d, h, m].find(({ ms }) => ageMs >= 2 * ms) ?? s;
  const age = `${Math.round(ageMs / unit.ms)} ${unit.word}`;
  return `this clone has the writes of its source up to ${storedAt}, ${age} before it was restored`;
}
