/** Writes the file that an option names. */
import { randomUUID } from 'node:crypto';
import { accessSync, constants, createWriteStream, lstatSync, openSync, renameSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { temporaryAt } from '../../../agent/host/files.ts';
import { requireSpace } from './freeSpace.ts';
import { refusal } from './options.ts';
import { withTransfer } from './transfer.ts';

/** A device, a pipe or a link is written directly. */
function isPlain(file: string): boolean {
  return lstatSync(file, { throwIfNoEntry: false })?.isFile() ?? true;
}

/** @throws Fault `InvalidInput` */
export function checkWritable(file: string): void {
  try {
    if (file.endsWith('/') || statSync(file, { throwIfNoEntry: false })?.isDirectory())
      throw new Error('it is a folder');
    if (isPlain(file)) accessSync(dirname(file), constants.W_OK);
  } catch (error) {
    throw refusal(`${file} cannot be written (${(error as Error).message}). Nothing was changed`);
  }
}

/**
 * A download that fails leaves an existing file as it is.
 * @param bytes of the content; 0: unknown
 */
export async function save(content: Readable, file: string, bytes = 0): Promise<void> {
  if (!isPlain(file)) return pipeline(content, createWriteStream(file, { mode: 0o600 }));
  try {
    requireSpace(dirname(file), bytes, 'name a file elsewhere');
  } catch (error) {
    // An open response would keep the process running.
    content.destroy();
    throw error;
  }
  // The name is unique, because the option has not named any other file.
  const part = `${file}.${randomUUID().slice(0, 8)}.part`;
  const stream = createWriteStream(part, { fd: openSync(part, 'wx', 0o600) });
  using _removed = temporaryAt(part);
  await withTransfer({ verb: 'Downloading', bytes, done: () => stream.bytesWritten }, pipeline(content, stream));
  renameSync(part, file);
}
