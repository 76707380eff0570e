/**
 * Looks for deletions at the end of a long period first. The replay begins with the oldest write, but in an incident the
 * operator waits for the newest.
 */

import { farApartMs } from '#model/data/timeline.ts';
import { quote } from '#model/reports/usersText.ts';
import { isOneKey, overlap, type Range } from '#storage/apply/requests.ts';
import { readRequests } from '../../../../tasks/recovery/history/changes.ts';
import type { Period } from '../../../../tasks/recovery/history/log.ts';
import type { Session } from '../session.ts';
import { clientText, periodText, timeText } from '../text.ts';
import { rangeText } from './formats.ts';

/** The replay of a shorter period takes only seconds. */
const longPeriodMs = 3_600_000;
const recentMinutes = 15;
const mostFindings = 5;

export async function reportRecentDeletions(session: Session, period: Period, shownKeys: Range): Promise<void> {
  if (period.toMs - period.fromMs <= longPeriodMs) return;
  session.progress(`Searching the last ${recentMinutes} minutes for deletions`);
  const newest: string[] = [];
  const recent = { fromMs: period.toMs - recentMinutes * 60_000, toMs: period.toMs };
  await readRequests(session, recent, ({ client, write }, when) => {
    if (write?.kind !== 'delete' || !overlap(write, shownKeys)) return;
    const keys = isOneKey(write) ? quote(write.key) : rangeText(write);
    const time =
      when.toMs - when.fromMs > farApartMs ? `at some time ${periodText(when)}` : `at ${timeText(when.toMs)}`;
    newest.push(`${time}, ${clientText(client)} requested the deletion of ${keys}`);
    if (newest.length > mostFindings) newest.shift();
  });
  for (const finding of newest) session.reportEarly(`${finding}. Its outcome is not known yet.`);
}
