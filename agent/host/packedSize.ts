/** Reads the size of the database in an archive of a member's data, without unpacking it. */
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { createTarDecoder } from 'modern-tar';

/**
 * Reads only the beginning, since the database precedes the log (dataArchive.ts).
 * @returns 0 if there is no database
 * @throws Error if the archive is damaged
 */
export async function readDatabaseBytes(content: Readable): Promise<number> {
  try {
    const tar = Readable.toWeb(content.compose(createGunzip())) as ReadableStream<Uint8Array>;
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
