/** Access to the files of a member's write-ahead log. */
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { listLogFiles } from './state.ts';

export interface LogFiles {
  /** Returns their names, oldest first. */
  list(): readonly string[];
  /** @throws Error `ENOENT` if the file is gone */
  use<Result>(name: string, read: (file: FileHandle) => Promise<Result>): Promise<Result>;
}

export const getLogFolder = (dataDir: string): string => join(dataDir, 'member', 'wal');

/** Returns the files that etcd has not deleted. */
export function getLogFilesOnDisk(dataDir: string): LogFiles {
  const folder = getLogFolder(dataDir);
  return {
    list: () => listLogFiles(folder),
    async use(name, read) {
      await using file = await open(join(folder, name));
      return await read(file);
    },
  };
}
