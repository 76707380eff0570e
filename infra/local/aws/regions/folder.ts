/**
 * The data folder of the local AWS. One process can use it at a time, it has one SQLite file per region, and only its
 * owner can read it.
 */
import { chmodSync, existsSync, linkSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { Fault } from '#model/reports/faults.ts';
import { temporaryAt } from '../../../../agent/host/files.ts';
import { readPidFile, readStartTime } from '../../../../agent/host/processes.ts';

export interface OpenFolder {
  readonly database: DatabaseSync;
  close(): void;
}

/**
 * Creates the folder if it is missing. Other users cannot read it, because it contains keys. An existing folder with
 * other files keeps its mode.
 */
export function makeFolder(folder: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  if (isOurs(folder)) chmodSync(folder, 0o700);
}

function isOurs(folder: string): boolean {
  return existsSync(join(folder, 'cluster.json')) || existsSync(database(folder)) || readdirSync(folder).length === 0;
}

const database = (folder: string) => join(folder, 'aws.sqlite');

/**
 * Opens the folder, and creates it if it is missing.
 * @throws Fault `InvalidInput` if another process uses it
 */
export function openFolder(folder: string): OpenFolder {
  makeFolder(folder);
  const lock = join(folder, 'aws.pid');
  takeLock(lock, folder);
  const opened = openDatabase(database(folder));
  return {
    database: opened,
    close() {
      opened.close();
      if (readPidFile(lock)?.pid === process.pid) rmSync(lock, { force: true });
    },
  };
}

/** Opens a database that survives a crash of this process. A power failure can lose the last transactions. */
export function openDatabase(file: string): DatabaseSync {
  const opened = new DatabaseSync(file);
  opened.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA busy_timeout = 5000');
  return opened;
}

/** Creates a file with the id of this process. Throws `InvalidInput` if it names another running one. */
export function takeLock(lock: string, folder: string): void {
  while (!createPidFile(lock)) {
    const holder = readPidFile(lock);
    if (holder !== null)
      throw new Fault(
        'InvalidInput',
        `the cluster in ${folder} is already running (process ${holder.pid}); stop it first, or choose another folder with --data`,
      );
    rmSync(lock, { force: true });
  }
}

/** Creates the file with its content, so that others never see it empty. Returns false if it exists. */
function createPidFile(file: string): boolean {
  using own = temporaryAt(`${file}.${process.pid}`);
  writeFileSync(own.path, `${process.pid} ${readStartTime(process.pid)}\n`);
  try {
    linkSync(own.path, file);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    return false;
  }
}
