/**
 * Stores parts of the log in the cluster's bucket, and knows from the results whether this agent can archive. An agent
 * that has lost the leadership repeats the part that it could not store, and takes no leadership for the archive until
 * that succeeds. The part holds only committed entries, so it may arrive after those of the next leader.
 */

import { Readable } from 'node:stream';
import { buildTimeline, farApartMs, findUntimedStretches } from '#model/data/timeline.ts';
import { encodePart, type LogPart, logPartKey, type Mark } from '#model/formats/archive.ts';
import { type LogRecord, parseEntryPlace } from '#model/formats/wal.ts';
import { healthKeys } from '../../clients/etcd/etcdClient.ts';
import type { Upload } from '../../host/bucket.ts';
import type { Clock } from '../../host/clock.ts';
import { compressBlock } from '../../host/gzip.ts';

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
  /** Notes that no part waits for the archiver: it has stored all that are due, or this member does not lead. */
  noteNothingDue(role: 'leader' | 'follower'): void;
  /** Repeats the last part of a former leader, unless it was stored in time. To be called every few seconds. */
  repeatLatePart(): Promise<void>;
  /** Whether a part of this agent hangs or is rejected. */
  hasUnstoredPart(): boolean;
}

interface PackedPart {
  readonly key: string;
  readonly content: Buffer;
  readonly metadata: Readonly<Record<string, string>>;
}

/** S3 usually stores a part within a tenth of this. */
const unstoredAfterMs = 2_000;
/** An upload that takes longer does not show that this agent can keep the archive's 5 s. */
const inTimeMs = 5_000;
/** A silent request is repeated within seconds (awsCalls.ts), so the deadline only has to let a slow link finish. */
const leastTimeoutMs = 60_000;
/** Returns the time that a part takes at 20 kB a second. */
const getSlowTransferMs = ({ content }: PackedPart): number => Math.ceil(content.length / 20);

export function createPartUploads(upload: Upload, { monotonicMs, sleep }: Clock): PartUploads {
  /** When the first attempt for the due part began; null if none is due. */
  let dueSinceMs: number | null = null;
  /** The last part, unless it was stored in time. */
  let latePart: PackedPart | null = null;
  let isFollower = true;

  const send = ({ key, content, metadata }: PackedPart, timeoutMs: number): Promise<unknown> =>
    upload(key, Readable.from([content]), metadata, timeoutMs);

  return {
    async store(place, part) {
      const packed = await packPart(place, part);
      const beganMs = monotonicMs();
      isFollower = false;
      dueSinceMs ??= beganMs;
      latePart = packed;
      await send(packed, leastTimeoutMs + getSlowTransferMs(packed));
      dueSinceMs = null;
      if (monotonicMs() - beganMs <= inTimeMs) latePart = null;
    },
    noteNothingDue(role) {
      dueSinceMs = null;
      isFollower = role === 'follower';
    },
    async repeatLatePart() {
      const part = latePart;
      if (part === null || !isFollower) return;
      try {
        await send(part, inTimeMs);
        if (latePart === part) latePart = null;
      } catch {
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

async function packPart({ clusterToken, archive }: PartPlace, part: LogPart): Promise<PackedPart> {
  const { index: first } = parseEntryPlace(part.entries[0] as LogRecord);
  const { index: last, term } = parseEntryPlace(part.entries.at(-1) as LogRecord);
  const { atMs } = part.marks.at(-1) as Mark;
  const keyFields = { archive, first, last, term, atMs, ...(isTimed(part, first) && { isTimed: true as const }) };
  const content = await compressBlock(encodePart(part));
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
