/** What the kernel shows of a process that may not answer. The agent's unit needs no further capability for it. */
import { readdirSync, readFileSync } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Thread } from '#model/process/threads.ts';

/** Returns none if they cannot be read. */
export function readThreads(pid: number): readonly Thread[] {
  try {
    return readdirSync(`/proc/${pid}/task`).map((id) => {
      const status = readFileSync(`/proc/${pid}/task/${id}/status`, 'latin1');
      const switches = [...status.matchAll(/ctxt_switches:\s+(\d+)/g)].reduce(
        (sum, [, count]) => sum + Number(count),
        0,
      );
      return { id, state: /^State:\s+(\S)/m.exec(status)?.[1] ?? 'R', switches };
    });
  } catch {
    return [];
  }
}

/** Connections that end free a few, until the next ones are accepted. */
const exhaustedShare = 0.98;

/** Returns false if it is unknown. */
export function lacksDescriptors(pid: number): boolean {
  try {
    const limit = Number(/^Max open files\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/limits`, 'latin1'))?.[1]);
    return readdirSync(`/proc/${pid}/fd`).length >= Math.floor(limit * exhaustedShare);
  } catch {
    return false;
  }
}

/**
 * Returns a text that changes while etcd writes another database: `tmp*` and then `*.snap.db` for a snapshot that it
 * receives (snap: SaveDBFrom), and `db.tmp*` for a defragmentation. Empty: there is no such file. It does not block
 * the agent if the volume hangs.
 */
export async function readRewrittenFiles(dataDir: string): Promise<string> {
  const folder = join(dataDir, 'member', 'snap');
  let text = '';
  for (const name of await readdir(folder)) {
    if (!/^(db\.)?tmp|\.snap\.db$/.test(name)) continue;
    const { size, mtimeMs } = await stat(join(folder, name));
    text += `${name} ${size} ${mtimeMs}\n`;
  }
  return text;
}
