/**
 * Manages data that was set aside. Old copies are deleted if the member needs space to recover, except for one that may
 * still be needed. An upload instead would take minutes during a repair.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { isFree, listFolder, measureFolder } from './files.ts';
import type { Layout } from './layout.ts';
import { markersOnRoot } from './markers.ts';

export interface Copies {
  /** Marks all present copies as no longer needed, once the member is a healthy voter again. */
  release(): void;
  /**
   * Deletes copies, oldest first, until this many bytes are free or only the needed one is left.
   * @returns the deleted ones
   */
  freeSpace(bytes: number): readonly string[];
  /** Deletes copies, oldest first, until at most this many are left. Keeps the needed one. */
  limit(most: number): void;
  /** Returns the bytes that `freeSpace` can free. */
  reclaimable(): number;
  /** Returns the needed copy; null if there is none. */
  kept(): { readonly path: string; readonly bytes: number } | null;
}

/** The time and the reason (duties/runtime/disk.ts). Other files in the folder belong to the operator. */
const copyName = /^\d{4}-\d\d-\d\dT\d{6}\.\d{3}Z-[a-z]+$/i;

export function createCopies({
  dataVolume,
  setAside,
  state,
}: Pick<Layout, 'dataVolume' | 'setAside' | 'state'>): Copies {
  const note = markersOnRoot(state).releasedCopies;
  const pathOf = (name: string) => join(setAside, name);

  /** Sorted by time, since the names begin with it. */
  const all = () =>
    listFolder(setAside)
      .filter((name) => copyName.test(name))
      .sort();

  /**
   * Returns the first copy since the member was a healthy voter. Later ones come from failed joins and contain no data
   * of their own.
   */
  function needed(): string | null {
    const released = note.read() ?? '';
    return all().find((name) => name > released) ?? null;
  }

  const spare = () => all().filter((name) => name !== needed());

  return {
    release() {
      const newest = all().at(-1);
      if (newest !== undefined && needed() !== null) note.write(newest);
    },
    freeSpace(bytes) {
      // On a stalled volume, the listing can block the agent.
      if (isFree(dataVolume, bytes)) return [];
      const deleted: string[] = [];
      for (const name of spare()) {
        if (isFree(dataVolume, bytes)) break;
        rmSync(pathOf(name), { recursive: true, force: true });
        deleted.push(name);
      }
      return deleted;
    },
    limit(most) {
      const surplus = Math.max(0, all().length - most);
      for (const name of spare().slice(0, surplus)) rmSync(pathOf(name), { recursive: true, force: true });
    },
    reclaimable: () => spare().reduce((sum, name) => sum + measureFolder(pathOf(name)), 0),
    kept() {
      const name = needed();
      return name === null ? null : { path: pathOf(name), bytes: measureFolder(pathOf(name)) };
    },
  };
}
