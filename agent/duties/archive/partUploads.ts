/**
 * Stores parts of the log in the cluster's bucket, and knows from the results whether this agent can archive. An agent
 * that has lost the leadership repeats the part that it could not store, and takes no leadership for the archive until
 * that succeeds. The part holds only committed entries, so it may arrive after those of the next leader.
 */

import { Readable } from 'node:stream';
import { buildTimeline, farApartMs, findUntimedStretches } from '#model/data/timeline.ts';
import { encodePart, encodePartDescription, type LogPart, logPartKey, type Mark } from '#model/formats/archive.ts';
import { type LogRecord, parseEntryPlace } from '#storage/wal/records.ts';
import { healthKeys } from '../../clients/etcd/etcdClient.ts';
import type { Upload } from '../../host/bucket.ts';
import type { Clock } from '../../host/clock.ts';
import { logIfProgrammingError } from '../../host/errors.ts';
import { compressBlock, compressStream } from '../../host/gzip.ts';

interface PartPlace {
  readonly clusterToken: string;
  readonly archive: string;
}

export interface PartUploads {
  /**
   * @param part with at least one entry and one mark
   * @throws Error as the upload
   */
  store(place: PartPlace, part: LogPart): Promise<void>;
  /** Compresses the entries that the next part will probably have. */
  compressAhead(entries: readonly LogRecord[]): Promise<void>;
  /** Notes that no part waits for the archiver: it has stored all that are due, or this member does not lead. */
  noteNothingDue(role: 'leader' | 'follower'): void;
  /** Repeats the last part of a former leader, unless it was stored in time. To be called every few seconds. */
  repeatLatePart(): Promise<void>;
  /** Whether a part of this agent hangs or is rejected. */
  hasUnstoredPart(): boolean;
}

interface PackedPart {
  readonly key: string;
  readonly content: readonly Buffer[];
  readonly metadata: Readonly<Record<string, string>>;
}

interface CompressedEntries {
  readonly entries: readonly LogRecord[];
  /** Members of a gzip file. */
  readonly blocks: readonly Buffer[];
}

/** S3 usually stores a part within a tenth of this. */
const unstoredAfterMs = 2_000;
/** An upload that takes longer does not show that this agent can keep the archive's 5 s. */
const inTimeMs = 5_000;
/** A silent request is repeated within seconds (awsCalls.ts), so the deadline only has to let a slow link finish. */
const leastTimeoutMs = 60_000;
/** Returns the time that a part takes at 20 kB a second. */
const getSlowTransferMs = ({ content }: PackedPart): number =>
  Math.ceil(content.reduce((sum, { length }) => sum + length, 0) / 20);

export function createPartUploads(upload: Upload, { monotonicMs, sleep }: Clock): PartUploads {
  /** When the first attempt for the due part began; null if none is due. */
  let dueSinceMs: number | null = null;
  /** The last part, unless it was stored in time. */
  let latePart: PackedPart | null = null;
  let isFollower = true;
  let ahead: CompressedEntries | null = null;

  /** Returns the blocks of exactly these entries; null if they were not compressed ahead. */
  function takeCompressed(wanted: readonly LogRecord[]): readonly Buffer[] | null {
    const { entries = [], blocks = null } = ahead ?? {};
    ahead = null;
    return entries.length === wanted.length && entries.every((entry, at) => entry === wanted[at]) ? blocks : null;
  }

  const send = ({ key, content, metadata }: PackedPart, timeoutMs: number): Promise<unknown> =>
    upload(key, Readable.from(content), metadata, timeoutMs);

  return {
    async store(place, part) {
      const packed = await packPart(place, part, takeCompressed(part.entries));
      const beganMs = monotonicMs();
      isFollower = false;
      dueSinceMs ??= beganMs;
      latePart = packed;
      await send(packed, leastTimeoutMs + getSlowTransferMs(packed));
      dueSinceMs = null;
      if (monotonicMs() - beganMs <= inTimeMs) latePart = null;
    },
    async compressAhead(entries) {
      const blocks = await Readable.from(compressStream(entries.map(({ data }) => data))).toArray();
      ahead = { entries, blocks };
    },
    noteNothingDue(role) {
      ahead = null;
      dueSinceMs = null;
      isFollower = role === 'follower';
    },
    async repeatLatePart() {
      const part = latePart;
      if (part === null || !isFollower) return;
      try {
        await send(part, inTimeMs);
        if (latePart === part) latePart = null;
      } catch (error) {
        logIfProgrammingError(error);
        // The repetitions of a large part must leave the link to etcd.
        await sleep(getSlowTransferMs(part));
      }
    },
    hasUnstoredPart() {
      if (isFollower) return latePart !== null;
      return dueSinceMs !== null && monotonicMs() - dueSinceMs >= unstoredAfterMs;
    },
  };
}

/** @param blocks its compressed entries; null: they are compressed here */
async function packPart(
  { clusterToken, archive }: PartPlace,
  part: LogPart,
  blocks: readonly Buffer[] | null,
): Promise<PackedPart> {
  const { index: first } = parseEntryPlace(part.entries[0] as LogRecord);
  const { index: last, term } = parseEntryPlace(part.entries.at(-1) as LogRecord);
  const { atMs } = part.marks.at(-1) as Mark;
  const keyFields = { archive, first, last, term, atMs, ...(isTimed(part, first) && { isTimed: true as const }) };
  const content =
    blocks === null
      ? [await compressBlock(encodePart(part))]
      : [await compressBlock(encodePartDescription(part)), ...blocks];
  return { key: logPartKey(clusterToken, keyFields), content, metadata: { 'etcd-version': part.etcdVersion } };
}

/** Returns whether every time from the first mark to the last one can be restored. */
function isTimed(part: LogPart, first: number): boolean {
  const { marks } = part;
  if (marks[0]?.tookMs === undefined || marks[0].index !== first - 1) return false;
  // Saves a second pass over the entries.
  const areMarksClose = marks.every(({ atMs }, at) => atMs - (marks[at - 1]?.atMs ?? atMs) <= farApartMs);
  return areMarksClose || findUntimedStretches(buildTimeline(part, first, healthKeys)).length === 0;
}
