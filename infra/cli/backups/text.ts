/** Formats what can be restored from the archive. Pure. */

import { findDoubtfulBackups } from '../../../tasks/recovery/decide/backupChoice.ts';
import { outcomeText } from '../shared/form.ts';
import { jsonText } from '../shared/invocation.ts';
import { bytesText, countText, table } from '../shared/text.ts';
import type { Restorable } from './periods.ts';

export interface StoredObject {
  readonly key: string;
  readonly bytes: number;
}

function summarize(objects: readonly StoredObject[], restorable?: Restorable) {
  const { periods = [], untimed = 0, unread = [] } = restorable ?? {};
  const size = (prefix: string) =>
    objects.filter(({ key }) => key.startsWith(prefix)).reduce((sum, { bytes }) => sum + bytes, 0);
  const time = (seconds: number) => new Date(seconds * 1_000).toISOString().replace(/\.\d+/, '');
  const inSeconds = periods.map(({ fromMs, toMs, backups }) => {
    const from = Math.ceil(fromMs / 1_000);
    // A daily backup without its log has only one time.
    return { from: time(from), to: time(Math.max(from, Math.floor(toMs / 1_000))), backups };
  });
  const doubtful = [...findDoubtfulBackups(objects.map(({ key }) => key))];
  const sizes = { backupBytes: size('base/'), logBytes: size('log/') };
  return { periods: inSeconds, untimed, unread, ...sizes, ...(doubtful.length > 0 && { doubtful }) };
}

export function backupsJson(objects: readonly StoredObject[], restorable?: Restorable): string {
  return jsonText(summarize(objects, restorable));
}

export function backupsText(objects: readonly StoredObject[], restorable?: Restorable): string {
  const { periods, untimed, unread, backupBytes, logBytes, doubtful } = summarize(objects, restorable);
  if (periods.length === 0)
    return 'The bucket has no backup yet. A cluster gets the first one within a minute after its creation.\n';
  const rows = periods.map(({ from, to, backups }) => [from, to, String(backups)]);
  const notes = [
    untimed > 0 &&
      `Stretches in which clients wrote while no agent noted the time: ${untimed}. Restore to a revision there.`,
    unread.length > 0 &&
      `Parts of the WAL that could not be read, and are left out: ${unread.length}, such as ${unread[0]}`,
    doubtful &&
      `Backups of a member whose data differed, which a restore uses only with --ignore doubtful: ${doubtful.length}, such as ${doubtful[0]}`,
  ].flatMap((note) => (note ? [`${note}\n`] : []));
  return `Every second of these periods can be restored:

${table([['from', 'to', 'backups'], ...rows]).join('\n')}

${notes.join('')}Backups: ${bytesText(backupBytes)}, log: ${bytesText(logBytes)}
`;
}

export function backupsWithResult(objects: readonly StoredObject[], restorable?: Restorable): string {
  const text = backupsText(objects, restorable).trimEnd();
  const { periods } = summarize(objects, restorable);
  const [first, last] = [periods[0], periods.at(-1)];
  if (first === undefined || last === undefined) return outcomeText({ result: text });
  const result = `Found ${countText(periods.length, 'period')} that can be restored, from ${first.from} to ${last.to}.`;
  return outcomeText({ details: [text], result });
}
