/** What the kernel shows of a process that may not answer. The agent's unit needs no further capability for it. */

import { readdirSync, readFileSync } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Thread } from '#model/process/threads.ts';
import type { HeldConnections } from '#model/rules/diagnosis.ts';
import { readOpenConnections } from './connections.ts';
import { readArguments } from './processes.ts';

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

/** etcd accepts this many connections fewer than it may open files (embed: reservedInternalFDNum). */
const reservedDescriptors = 150;
const mostNamedHosts = 3;

function readDescriptorLimit(pid: number): number {
  return Number(/^Max open files\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/limits`, 'latin1'))?.[1]);
}

/** Returns false if it is unknown. */
export function lacksDescriptors(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/fd`).length >= Math.floor(readDescriptorLimit(pid) * exhaustedShare);
  } catch {
    return false;
  }
}

/** Returns null if etcd can accept more connections of clients. */
export async function readHeldConnections(pid: number): Promise<HeldConnections | null> {
  const most = Math.floor((readDescriptorLimit(pid) - reservedDescriptors) * exhaustedShare);
  if (!(most > 0) || readdirSync(`/proc/${pid}/fd`).length < most) return null;
  const flag = '--listen-client-urls=';
  const urls = readArguments(pid).flatMap((one) => (one.startsWith(flag) ? one.slice(flag.length).split(',') : []));
  // Each listener has a limit of its own.
  for (const { hostname: address, port } of urls.map((url) => new URL(url))) {
    const remote = await readOpenConnections({ address, port: Number(port) });
    if (remote.length < most) continue;
    const hosts = [...Map.groupBy(remote, (one) => one)].map(([host, { length }]) => ({
      address: host,
      count: length,
    }));
    return { count: remote.length, hosts: hosts.sort((a, b) => b.count - a.count).slice(0, mostNamedHosts) };
  }
  return null;
}

/** Returns when etcd last committed to its database, by the file's time. It does not block the agent if the volume hangs. */
export async function readDatabaseWriteMs(dataDir: string): Promise<number> {
  return (await stat(join(dataDir, 'member', 'snap', 'db'))).mtimeMs;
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
