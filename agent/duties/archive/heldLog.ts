/**
 * Keeps the full files of the log open until the archive has their entries. etcd deletes them after a raft snapshot,
 * which would leave a gap in an archive that is behind. Every agent does it, since its member can be the next leader.
 * The files stay open while etcd restarts with the same data.
 */
import { statSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { hasSpaceToHold, selectUnarchivedFiles } from '#model/data/heldLog.ts';
import { dataSize } from '#storage/dataDir.ts';
import { getLogFilesOnDisk, getLogFolder, type LogFiles } from '#storage/wal/files.ts';
import { fallBackTo } from '../../host/errors.ts';
import { freeBytes } from '../../host/files.ts';
import type { AgentContext } from '../runtime/context.ts';

/** The files on the disk, and the deleted ones that are still open. */
export interface HeldLog extends LogFiles {
  /** Runs one round, to be called every few seconds. */
  round(): Promise<void>;
}

export function createHeldLog({ layout, record, supervisor, volume, log }: AgentContext): HeldLog {
  const onDisk = getLogFilesOnDisk(layout.dataDir);
  const held = new Map<string, FileHandle>();
  const getPath = (name: string): string => join(getLogFolder(layout.dataDir), name);
  const readInode = (name: string): number | undefined => statSync(getPath(name), { throwIfNoEntry: false })?.ino;
  /** The last etcd that is known to continue the held files. */
  let writerPid: number | null = null;
  /** The file to which it was appending when a file was last held. etcd deletes that one last. */
  let appendedFile: { readonly name: string; readonly inode: number | undefined } | null = null;
  /** The newest file that was ever held. */
  let newestName = '';

  /** Returns whether the held files belong to the member's data. Other data can have files with the same names. */
  function isCurrent(): boolean {
    if (supervisor.pid !== null && supervisor.pid === writerPid) return true;
    if (held.size === 0) return false;
    try {
      return appendedFile?.inode !== undefined && readInode(appendedFile.name) === appendedFile.inode;
    } catch {
      // The files are closed then, so that the volume can be mounted again.
      return false;
    }
  }

  const list = (): readonly string[] => [...new Set([...(isCurrent() ? held.keys() : []), ...onDisk.list()])].sort();

  async function releaseExcept(kept: readonly string[]): Promise<void> {
    const released = [...held].filter(([name]) => !kept.includes(name));
    for (const [name] of released) held.delete(name);
    await Promise.all(released.map(([, file]) => file.close()));
  }

  async function holdFullFiles(): Promise<void> {
    const names = onDisk.list();
    const lastName = names.at(-1) ?? '';
    for (const name of names.slice(0, -1)) {
      if (name <= newestName) continue;
      held.set(name, await open(getPath(name)));
      appendedFile = { name: lastName, inode: readInode(lastName) };
      newestName = name;
    }
  }

  async function releaseArchived(): Promise<void> {
    // While the record does not answer, any file can be needed.
    const archive = await record.read('archive').catch(fallBackTo('unknown'));
    if (archive === 'unknown') return;
    await releaseExcept(archive === null ? [] : selectUnarchivedFiles(list(), archive.last.index));
  }

  async function releaseIfSpaceIsShort(): Promise<void> {
    const files = await Promise.all([...held.values()].map((file) => file.stat()));
    const heldBytes = files.reduce((sum, { nlink, size }) => sum + (nlink === 0 ? size : 0), 0);
    if (heldBytes === 0) return;
    const space = { heldBytes, freeBytes: freeBytes(layout.dataVolume) ?? 0, databaseBytes: dataSize(layout.dataDir) };
    if (hasSpaceToHold(space)) return;
    log('log given up before it was archived', { why: 'the data volume needs the space', ...space }, 'warn');
    await releaseExcept(onDisk.list());
  }

  return {
    list,
    use(name, read) {
      const file = isCurrent() ? held.get(name) : undefined;
      return file === undefined ? onDisk.use(name, read) : read(file);
    },
    async round() {
      // Open files would keep a failed volume from being mounted again.
      const hasVolume = volume.fault() === null;
      const pid = hasVolume ? supervisor.pid : null;
      const keepsFiles = hasVolume && isCurrent();
      writerPid = pid;
      if (!keepsFiles) {
        appendedFile = null;
        newestName = '';
        await releaseExcept([]);
      }
      try {
        if (pid !== null) await holdFullFiles();
      } finally {
        if (held.size > 0) await releaseIfSpaceIsShort().then(releaseArchived);
      }
    },
  };
}
