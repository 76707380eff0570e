/** Compresses with little CPU time. */
import { promisify } from 'node:util';
import { constants, deflateRawSync, gzip, type ZlibOptions } from 'node:zlib';
import { splitIntoParts } from './parts.ts';

const blockBytes = 1024 ** 2;
const sample = { bytes: 16 * 1024, pieces: 8 };
/** Up to twice as fast as the default level, and little larger. */
const withSearch: ZlibOptions = { level: 1 };
/** Values in hex or base64 have no repetitions, and the search for them takes 60 % of the time. */
const withoutSearch: ZlibOptions = { level: 1, strategy: constants.Z_RLE };
/** Encrypted and compressed values do not shrink, and the attempt takes longer than all the rest of a backup. */
const uncompressed: ZlibOptions = { level: 0 };
/** A slower method has to reduce the size to this share. */
const worthwhileShare = 0.9;

/** Two blocks keep two cores busy while the third is read. Node has four threads, and files need one too. */
const blocksAtFullSpeed = 3;

/**
 * Yields a gzip file with a member for each block (RFC 1952, 2.2), which every reader of gzip joins.
 * @param blocksAtOnce with 1, no work is done while the reader pauses
 */
export async function* compressStream(
  content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  blocksAtOnce = blocksAtFullSpeed,
): AsyncGenerator<Buffer> {
  const begun: Promise<Buffer>[] = [];
  for await (const block of splitIntoParts(content, blockBytes, blocksAtOnce)) {
    const member = compressBlock(block);
    // The reader gets the error in order.
    member.catch(() => {});
    begun.push(member);
    if (begun.length === blocksAtOnce) yield* begun.splice(0, 1);
  }
  yield* begun;
}

/** Returns one member, whose checksum covers all of the block. */
export function compressBlock(block: Buffer): Promise<Buffer> {
  const options = chooseOptions(block);
  // Each chunk is a round trip to a thread, and several are copied into one.
  const expectedBytes = options === uncompressed ? block.length : block.length >> 2;
  return promisify(gzip)(block, { ...options, chunkSize: expectedBytes + constants.Z_DEFAULT_CHUNK });
}

function chooseOptions(block: Buffer): ZlibOptions {
  if (block.length < blockBytes) return withSearch;
  const sampled = takeSample(block);
  const without = deflateRawSync(sampled, withoutSearch).length;
  // Zeros, as in unused pages, tell nothing about the values.
  if (without <= sample.bytes / 4) return withSearch;
  if (deflateRawSync(sampled, withSearch).length <= worthwhileShare * without) return withSearch;
  return without <= worthwhileShare * sample.bytes ? withoutSearch : uncompressed;
}

/** Returns pieces from all over the block, which begin at different places of the database's pages. */
function takeSample(block: Buffer): Buffer {
  const pieceBytes = sample.bytes / sample.pieces;
  const distance = Math.floor((block.length - pieceBytes) / (sample.pieces - 1)) - pieceBytes / 4;
  const starts = Array.from({ length: sample.pieces }, (_, piece) => piece * distance);
  return Buffer.concat(starts.map((start) => block.subarray(start, start + pieceBytes)));
}
