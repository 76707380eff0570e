/** Shows how far a backup is. The history of an execution has no event during it, so this reads the cluster record. */
import type { BackupRecord } from '#model/data/backups.ts';
import type { Screen } from '../shared/screen.ts';
import { aboutText, bytesText, clockText, durationText } from '../shared/text.ts';

export type ReadBackup = () => Promise<BackupRecord | null>;

/**
 * To be called every second. It does not wait for the record.
 * @param isAwaited whether the running state waits for a backup
 * @returns the milliseconds that the backup still needs; null if they are unknown
 */
type ShowBackupProgress = (isAwaited: boolean, nowMs: number) => number | null;

/** The agent notes its progress this often. */
const readEveryMs = 5_000;
const lineEveryMs = 30_000;

export function createBackupProgress(
  read: ReadBackup,
  screen: Pick<Screen, 'say'>,
  startedAtMs: number,
): ShowBackupProgress {
  let awaited: { readonly sinceMs: number; readAtMs: number; saidAtMs: number; record: BackupRecord | null } | null =
    null;
  return (isAwaited, nowMs) => {
    awaited = isAwaited ? (awaited ?? { sinceMs: nowMs, readAtMs: nowMs, saidAtMs: nowMs, record: null }) : null;
    const current = awaited;
    if (current === null) return null;
    const progress = describeProgress(current.record, current.readAtMs);
    if (nowMs - current.readAtMs >= readEveryMs) {
      current.readAtMs = nowMs;
      void read()
        .catch(() => null)
        .then((record) => Object.assign(current, { record }));
    }
    if (nowMs - current.saidAtMs >= lineEveryMs) {
      current.saidAtMs = nowMs;
      const text = progress?.text ?? `still waiting for the backup, after ${durationText(nowMs - current.sinceMs)}`;
      screen.say(`${clockText(nowMs - startedAtMs).padStart(7)}    ${text}`);
    }
    return progress?.leftMs ?? null;
  };
}

/** Returns null before a member packs its data. */
function describeProgress(
  record: BackupRecord | null,
  atMs: number,
): { readonly text: string; readonly leftMs: number | null } | null {
  const { running, last, busyUntilMs = 0 } = record ?? {};
  if (!running?.bytes || busyUntilMs < atMs) return null;
  const packed = `${running.member}: ${bytesText(running.bytes)}`;
  const tookMs = atMs - Date.parse(running.at);
  // The data can have grown since the last backup, and this machine's clock can be wrong.
  if (last === undefined || last.bytes <= running.bytes || tookMs <= 0)
    return { text: `${packed} packed so far`, leftMs: null };
  const leftMs = (tookMs * (last.bytes - running.bytes)) / running.bytes;
  return {
    text: `${packed} of about ${bytesText(last.bytes)} packed; the backup needs about ${aboutText(leftMs)} more`,
    leftMs,
  };
}
