/**
 * Slows a routine backup down. At full speed, its compression takes a core, and the reads of a database that is not
 * cached take the volume's throughput. etcd needs both to answer its clients.
 */
import { join } from 'node:path';
import { parseLogName } from '#storage/wal/records.ts';
import { listLogFilesInThread } from '#storage/wal/state.ts';
import type { AgentBasics } from '../runtime/basics.ts';

/** A small backup ends before clients notice it. */
const unpacedBytes = 8 * 1024 ** 2;
/** The backup works for a third of the time. A busy CPU or disk makes a block take longer, and so also its pause. */
const pausePerWork = 2;
/** A block has a MiB of data, so the pauses add at most 51 s for each GiB. */
const longestPauseMs = 50;
/**
 * Under heavy writes, a longer backup does more harm than a fast one: it has to carry all log that etcd writes
 * meanwhile, and keeps those files of 64 MB on the volume.
 */
const mostNewLogFiles = 1;

/**
 * Yields the compressed blocks of a backup, and pauses after each in proportion to the time that it took to make.
 * @param isHurried whether the rest of the backup has to be made at full speed
 */
export async function* paceBackup(
  blocks: AsyncIterable<Buffer>,
  { clock, layout }: Pick<AgentBasics, 'clock' | 'layout'>,
  isHurried: () => boolean,
): AsyncGenerator<Buffer> {
  const firstLogNumber = await readNewestLogNumber(layout.dataDir);
  const hasLogGrown = async () => (await readNewestLogNumber(layout.dataDir)) - firstLogNumber > mostNewLogFiles;
  let sentBytes = 0;
  let workBeganMs = clock.monotonicMs();
  for await (const block of blocks) {
    const workMs = clock.monotonicMs() - workBeganMs;
    yield block;
    sentBytes += block.length;
    if (sentBytes > unpacedBytes && !isHurried() && !(await hasLogGrown()))
      await clock.sleep(Math.min(pausePerWork * workMs, longestPauseMs));
    workBeganMs = clock.monotonicMs();
  }
}

/** Returns the sequence number of the newest file of the write-ahead log. */
async function readNewestLogNumber(dataDir: string): Promise<number> {
  const newest = (await listLogFilesInThread(join(dataDir, 'member', 'wal'))).at(-1);
  return parseLogName(newest ?? '')?.sequence ?? 0;
}
