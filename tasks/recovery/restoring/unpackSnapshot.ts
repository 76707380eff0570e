/** Finds the snapshot in a file as the common tools save it: plain, compressed, or in a zip archive. */
import type { Readable } from 'node:stream';
import type { Wording } from '#model/reports/findings.ts';
import { detectFileKind, type FileKind, toolsHint, unpackHint } from '../decide/fileKinds.ts';
import { type Chunks, decompress, peek } from './decompress.ts';
import { throwIfRefused, UnusableFile } from './unusableFile.ts';
import { listZipEntries, type OpenFile, readZipEntry, type ZipEntry } from './zipFile.ts';

/** As `OpenFile`, with a stream that can be closed. */
export type OpenStream = (range?: string) => Promise<Readable>;

/** Returns why a database of this size is refused; null if it is not. */
export type SizeCheck = (bytes: number) => Wording | null;

/**
 * Passes the unpacked content to `use`, which checks its kind and its size.
 * @param checkSize for the size that a zip archive declares
 * @throws UnusableFile if the file is damaged, or a zip archive without exactly one snapshot
 */
export function withUnpacked(
  openStream: OpenStream,
  checkSize: SizeCheck,
  use: (content: Chunks) => Promise<void>,
): Promise<void> {
  return withStreams(openStream, async (open) => {
    const { head, whole } = await peek(await open());
    if (detectFileKind(head) !== 'zip') return use(decompress(whole));
    const entry = await findSnapshotEntry(openStream);
    throwIfRefused(checkSize(entry.bytes));
    return use(decompress(readZipEntry(open, entry)));
  });
}

/** Closes all streams once `use` has ended, also those that it has not read to their end. */
async function withStreams<Result>(openStream: OpenStream, use: (open: OpenFile) => Promise<Result>): Promise<Result> {
  using streams = new DisposableStack();
  return await use(async (range) => streams.adopt(await openStream(range), (stream) => stream.destroy()));
}

/** Chooses by content: the snapshots of RKE and k3s have no extension, and RKE adds a state file. */
async function findSnapshotEntry(openStream: OpenStream): Promise<ZipEntry> {
  const entries = await withStreams(openStream, listZipEntries);
  const snapshots: ZipEntry[] = [];
  for (const entry of entries)
    if ((await withStreams(openStream, (open) => detectEntryKind(open, entry))) === 'database') snapshots.push(entry);
  const [snapshot, second] = snapshots;
  if (snapshot === undefined)
    throw new UnusableFile(
      `it is a zip archive without a snapshot (it has ${listNames(entries) || 'no file with content'}). ${toolsHint}`,
    );
  if (second !== undefined)
    throw new UnusableFile(`it is a zip archive with several databases (${listNames(snapshots)}). ${unpackHint}`);
  return snapshot;
}

async function detectEntryKind(open: OpenFile, entry: ZipEntry): Promise<FileKind> {
  const { head } = await peek(decompress(readZipEntry(open, entry)));
  return detectFileKind(head);
}

const shown = { names: 5, characters: 100 };

function listNames(entries: readonly ZipEntry[]): string {
  const names = entries.slice(0, shown.names).map(({ name }) => JSON.stringify(name.slice(-shown.characters)));
  return [...names, ...(entries.length > shown.names ? ['and more'] : [])].join(', ');
}
