/** Reads what was appended to a log file or to the journal. Of a flood, only the end is read. */
import { execFile } from 'node:child_process';
import { readSync, statSync } from 'node:fs';
import { promisify } from 'node:util';
import type { LogLevel, RawLine } from '#model/reports/logLines.ts';
import { openDescriptor } from './files.ts';

export interface Appended {
  readonly lines: readonly RawLine[];
  /** Where the next read begins. */
  readonly cursor: string;
  /** Describes what was skipped. */
  readonly unread?: string;
}

/** @param cursor of the previous read; empty for the first one */
export type LogSource = (cursor: string) => Promise<Appended>;

const mostBytes = 512 * 1024;
const mostEntries = 1_000;

/** Follows a file that is renamed to `.1` when it is full. */
export function fileSource(file: string): LogSource {
  const stat = (path: string) => statSync(path, { throwIfNoEntry: false });
  return async (cursor) => {
    const [inode, offset = 0] = cursor.split(' ').map(Number);
    const current = stat(file);
    if (current === undefined) return { lines: [], cursor };
    const isSame = current.ino === inode && current.size >= offset;
    const renamed = isSame ? undefined : stat(`${file}.1`);
    const older = renamed && renamed.ino === inode ? readLines(`${file}.1`, offset, renamed.size) : null;
    const { lines, end, skipped } = readLines(file, isSame ? offset : 0, current.size);
    const bytes = skipped + (older?.skipped ?? 0);
    return {
      lines: [...(older?.lines ?? []), ...lines],
      cursor: `${current.ino} ${end}`,
      ...(bytes > 0 && { unread: `${bytes} bytes` }),
    };
  };
}

/** Returns only whole lines. */
function readLines(file: string, from: number, size: number) {
  if (size <= from) return { lines: [], end: from, skipped: 0 };
  const start = Math.max(from, size - mostBytes);
  const bytes = Buffer.alloc(size - start);
  using opened = openDescriptor(file);
  readSync(opened.fd, bytes, 0, bytes.length, start);
  const [first, end] = [start === from ? 0 : bytes.indexOf('\n') + 1, bytes.lastIndexOf('\n') + 1];
  const texts = bytes.toString('utf8', first, end).split('\n').slice(0, -1);
  return { lines: texts.map((text) => ({ text })), end: start + end, skipped: start + first - from };
}

/** journalctl(1), `--output=json`. */
interface Entry {
  readonly __CURSOR: string;
  /** Microseconds. */
  readonly __REALTIME_TIMESTAMP: string;
  /** Null above 4,096 bytes, and a list of bytes if it is not printable. */
  readonly MESSAGE: string | readonly number[] | null;
  readonly PRIORITY?: string;
  readonly _TRANSPORT?: string;
}

/** @param selection arguments of journalctl */
export function journalSource(...selection: readonly string[]): LogSource {
  const options = ['--quiet', '--output=json', '--output-fields=MESSAGE,PRIORITY,_TRANSPORT', `--lines=${mostEntries}`];
  async function read(...more: readonly string[]): Promise<readonly string[]> {
    const limits = { timeout: 10_000, maxBuffer: 32 * 1024 ** 2 };
    const { stdout } = await promisify(execFile)('journalctl', [...options, ...more, ...selection], limits);
    return stdout.split('\n').slice(0, -1);
  }
  return async (cursor) => {
    const next = await (cursor === '' ? read() : read(`--after-cursor=${cursor}`));
    // With a cursor, `--lines` selects the oldest entries.
    const isFlood = next.length >= mostEntries;
    const entries = (isFlood ? await read() : next).map((text) => JSON.parse(text) as Entry);
    const lines = entries.flatMap(toLine);
    const unread = [
      ...(isFlood ? [`all but the last ${mostEntries} lines`] : []),
      ...(lines.length < entries.length ? [`${entries.length - lines.length} lines above 4 KiB`] : []),
    ].join(', and ');
    return { lines, cursor: entries.at(-1)?.__CURSOR ?? cursor, ...(unread !== '' && { unread }) };
  };
}

/** By the priorities of syslog(3). */
const toLevel = (priority: number): LogLevel => (priority < 4 ? 'error' : priority === 4 ? 'warn' : 'info');

function toLine({ MESSAGE, PRIORITY, _TRANSPORT, __REALTIME_TIMESTAMP }: Entry): readonly RawLine[] {
  if (MESSAGE == null) return [];
  const text = typeof MESSAGE === 'string' ? MESSAGE : Buffer.from(MESSAGE).toString();
  const atMs = Math.floor(Number(__REALTIME_TIMESTAMP) / 1000);
  // All lines of standard error have the same priority.
  return [{ text, atMs, ...(_TRANSPORT === 'journal' && { level: toLevel(Number(PRIORITY)) }) }];
}
