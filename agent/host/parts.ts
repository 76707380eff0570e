import { noteBulkTransfer } from './bulkHeap.ts';

/** Most content is smaller, and gets a buffer of about its own size. */
const smallBytes = 256 * 1024;

/**
 * Yields parts of this size; only the last one is smaller, and can be empty. Later parts overwrite earlier ones, since
 * Node frees large buffers late.
 * @param buffers how many are filled in turn. With 2, a part stays intact while the next one is read
 */
export async function* splitIntoParts(
  content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  partBytes: number,
  buffers = 1,
): AsyncGenerator<Buffer> {
  const yielded: Buffer[] = [];
  let part: Buffer = Buffer.alloc(0);
  let filledBytes = 0;
  for await (const chunk of content)
    for (let at = 0; at < chunk.length;) {
      if (filledBytes === part.length) part = enlarge(part, chunk.length, partBytes);
      const copied = Math.min(chunk.length - at, part.length - filledBytes);
      part.set(chunk.subarray(at, at + copied), filledBytes);
      at += copied;
      filledBytes += copied;
      if (filledBytes < partBytes) continue;
      noteBulkTransfer();
      yield part;
      yielded.push(part);
      part = yielded.length < buffers ? Buffer.allocUnsafe(partBytes) : (yielded.shift() as Buffer);
      filledBytes = 0;
    }
  yield part.subarray(0, filledBytes);
}

function enlarge(full: Buffer, addedBytes: number, partBytes: number): Buffer {
  const wantedBytes = 2 * full.length + addedBytes;
  const larger = Buffer.allocUnsafe(wantedBytes > smallBytes ? partBytes : Math.min(wantedBytes, partBytes));
  full.copy(larger);
  return larger;
}
