/**
 * Chooses the loopback addresses of a region: one /24 `127.A.B`, so that several clusters can run side by side with
 * production ports. The network is derived from the name of the region's folder. If another local AWS uses it, the next
 * free one is taken and stored.
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import type { DatabaseSync } from 'node:sqlite';

/** Port of the AWS endpoint, on host 1 of the home region's network. */
export const endpointPort = 4566;

/** @throws Error with the command to type, if this machine has no loopback aliases */
export async function chooseNetwork(database: DatabaseSync, folder: string): Promise<string> {
  database.exec('CREATE TABLE IF NOT EXISTS home_settings (name TEXT PRIMARY KEY, value TEXT NOT NULL)');
  const row = database.prepare("SELECT value FROM home_settings WHERE name = 'network'").get();
  if (row !== undefined) return String(row.value);
  const digest = createHash('sha256').update(folder).digest();
  const first = digest.readUInt16BE(0);
  for (let step = 0; step < 200; step++) {
    const network = networkOf(first + step);
    if (!(await isFree(`${network}.1`))) continue;
    database.prepare("INSERT INTO home_settings VALUES ('network', ?)").run(network);
    return network;
  }
  throw new Error('no free loopback network was found after 200 attempts; stop other clusters on this machine');
}

/**
 * Reserves a network without an AWS endpoint, so that no other local AWS chooses it. Closes all connections to it.
 * @returns releases the network
 * @throws Error if another process uses it
 */
export async function holdNetwork(network: string): Promise<() => Promise<void>> {
  const server = createServer((socket) => socket.destroy());
  await listening(server, endpointPort, `${network}.1`);
  return () => new Promise((resolve) => server.close(() => resolve()));
}

/** Leaves 127.0 to other programs, and the upper half to etcd behind its proxies (links/configuration.ts). */
function networkOf(number: number): string {
  const wrapped = number % (126 * 256);
  return `127.${1 + Math.floor(wrapped / 256)}.${wrapped % 256}`;
}

async function isFree(host: string): Promise<boolean> {
  const probe = createServer();
  try {
    await listening(probe, endpointPort, host);
    await once(probe.close(), 'close');
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
    return false;
  }
}

export async function listening(server: Server, port: number, host: string): Promise<void> {
  await once(server.listen({ port, host, backlog: 1024 }), 'listening');
}
