/** Reads the size of the database in an archive of a member's data, without unpacking it. */
import { pipeline, type Readable } from 'node:stream';
import { ReadableStream as WebStream } from 'node:stream/web';
import { createGunzip } from 'node:zlib';
import { createTarDecoder } from 'modern-tar';

/**
 * Reads only the beginning, since the database precedes the log (dataArchive.ts).
 * @returns 0 if there is no database
 * @throws Error if the archive is damaged
 */
export async function readDatabaseBytes(content: Readable): Promise<number> {
  try {
    // The decoder rejects a chunk that arrives after the loop has ended. `Readable.toWeb` would pass that error to a
    // stream which may no longer have a listener, and so end the process. Earlier errors reach the loop.
    const tar = WebStream.from(pipeline(content, createGunzip(), () => {})) as ReadableStream<Uint8Array>;
    for await (const { header, body } of tar.pipeThrough(createTarDecoder())) {
      if (header.name === 'member/snap/db') return header.size;
      if (header.name.startsWith('member/wal/')) break;
      await body.cancel();
    }
    return 0;
  } finally {
    content.destroy();
  }
}
