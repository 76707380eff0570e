/** Reads a snapshot of a member's v3 database, and verifies it. */
import { createHash } from 'node:crypto';
import type { Database } from '#storage/dataArchive.ts';
import { snapshotChunks } from './etcdCall.ts';

/** With the time of their timeouts, since a caller that fails may never read the content. */
const openStreams = new Set<{ readonly untilMs: number }>();

/** Returns how many snapshots this process is reading. etcd's metrics do not tell them from those of other clients. */
export function countOpenSnapshots(): number {
  for (const stream of openStreams) if (stream.untilMs < performance.now()) openStreams.delete(stream);
  return openStreams.size;
}

/**
 * etcd sends the database and then its SHA-256 (etcdserver/api/v3rpc/maintenance.go).
 * @throws Error if etcd rejects the call. Reading the content fails if it is truncated, or its hash is wrong
 */
export async function openSnapshot(
  address: string,
  version: string,
  timeoutMs: number,
): Promise<Database & { readonly content: AsyncGenerator<Buffer> }> {
  const chunks = snapshotChunks(address, version, timeoutMs);
  const stream = { untilMs: performance.now() + timeoutMs };
  openStreams.add(stream);
  let next = await chunks.next().finally(() => openStreams.delete(stream));
  if (next.done) throw new Error('etcd sent an empty snapshot');
  openStreams.add(stream);
  const bytes = next.value.bytes.length + next.value.remaining;

  async function* verified(): AsyncGenerator<Buffer> {
    const hash = createHash('sha256');
    let left = bytes;
    let sent = Buffer.alloc(0);
    try {
      for (; !next.done; next = await chunks.next()) {
        const { bytes: chunk } = next.value;
        const part = chunk.subarray(0, left);
        left -= part.length;
        hash.update(part);
        if (part.length > 0) yield part;
        if (left === 0) sent = Buffer.concat([sent, chunk.subarray(part.length)]);
      }
    } finally {
      openStreams.delete(stream);
      await chunks.return(undefined);
    }
    if (left > 0) throw new Error(`the snapshot lacks ${left} of ${bytes} bytes`);
    if (hash.digest('hex') !== sent.toString('hex'))
      throw new Error('the SHA-256 of the snapshot differs from the one that etcd sent');
  }
  return { bytes, content: verified() };
}
