/** Reads what `top` shows. */
import { statSync } from 'node:fs';
import { getMinorFacts } from '#model/versions/minors.ts';
import { isOneKey, overlap, prefixRange, type Write } from '#storage/apply/requests.ts';
import { readState } from '#storage/apply/state.ts';
import { listBackups, readDescription } from '../../../../tasks/recovery/history/bucket.ts';
import { type Observer, readChanges, type Source } from '../../../../tasks/recovery/history/changes.ts';
import type { Note, Period } from '../../../../tasks/recovery/history/log.ts';
import { commandLine } from '../../shared/options.ts';
import { compareWeights, Prefixes, type Row } from './prefixes.ts';
import { Level, Size, slots, Traffic } from './sums.ts';

export interface TrafficReport {
  readonly period: Period;
  readonly total: Traffic;
  readonly prefixes: readonly Row<Traffic>[];
  readonly clients: readonly (readonly [client: string, Traffic])[];
  /** The size of the keys over time. Empty unless it was requested. */
  readonly levels: readonly Row<Level>[];
  readonly notes: readonly Note[];
}

/** Stands for the client if a lease ends without a name. No name has this character, which is no byte. */
export const endedLeases = '\u0100';

export interface TrafficRequest {
  readonly period: Period;
  readonly prefix: string;
  readonly withLevels: boolean;
  /** Gets the prefix with the most bytes so far, now and then while a long log is read. */
  reportLargest(row: Row<Traffic>, untilMs: number): void;
}

/** Numbers of changes: the first report comes within a second, and later ones every few seconds. */
const interimReports = { firstAfter: 100_000, every: 1_000_000 };

export async function readTraffic(source: Source, request: TrafficRequest): Promise<TrafficReport> {
  const { period, prefix, withLevels, reportLargest } = request;
  const shownKeys = prefixRange(prefix);
  const prefixes = new Prefixes(prefix, () => new Traffic());
  const levels = new Prefixes(prefix, () => new Level());
  const clients = new Map<string, Traffic>();
  const notes: Note[] = [];
  const findSlot = (atMs: number) =>
    Math.max(0, Math.min(slots - 1, Math.floor((slots * (atMs - period.fromMs)) / (period.toMs - period.fromMs))));
  const keys: Observer['keys'] = (all, when) => {
    const slot = findSlot(when.fromMs);
    for (const level of levels.listCounts()) level.grow(slot, -(level.series.at(-1) ?? 0));
    for (const [key, bytes] of all.sizes(shownKeys)) levels.findCounts(key).grow(slot, bytes);
  };
  let counted = 0;
  await readChanges(source, period, {
    ...(withLevels && { keys }),
    note: (note) => notes.push(note),
    change(change, when) {
      const { key, write, outcome } = change;
      const isApplied = outcome === 'applied';
      const isInside = key.startsWith(prefix);
      if (!isInside && (isApplied || !overlap(write as Write, shownKeys))) return;
      const slot = findSlot(when.toMs);
      const client = change.client || (write === null ? endedLeases : '');
      prefixes.findCounts(isInside ? key : prefix, isApplied || isOneKey(write as Write)).count(change, client, slot);
      if (!clients.has(client)) clients.set(client, new Traffic());
      clients.get(client)?.count(change, client, slot);
      if (withLevels && isApplied) levels.findCounts(key).grow(slot, change.bytes - change.bytesBefore);
      if (++counted % interimReports.every === interimReports.firstAfter)
        reportLargest(prefixes.rows()[0] as Row<Traffic>, when.toMs);
    },
  });
  const sorted = [...clients].sort(([, one], [, other]) => compareWeights(one, other));
  return { period, total: prefixes.total(), prefixes: prefixes.rows(), clients: sorted, levels: levels.rows(), notes };
}

export interface SizeReport {
  /** When the backup began: epoch milliseconds. */
  readonly atMs: number;
  readonly revision: number;
  /** The size of the database, with free pages, and with etcd's own data. */
  readonly fileBytes: number;
  readonly total: Size;
  readonly prefixes: readonly Row<Size>[];
}

/** @throws Error if the newest backup has no database that can be read */
export async function readSize({ bucket, showStep }: Source, prefix: string): Promise<SizeReport> {
  const backup = (await listBackups(bucket)).at(-1);
  if (backup === undefined) throw new Error(`the bucket has no backup yet; '${commandLine('backup')}' makes one`);
  const described = await readDescription(bucket, backup);
  if (getMinorFacts(described.etcdVersion).dataApi !== 'v3')
    throw new Error(`the newest backup is of etcd ${described.etcdVersion}, and --size needs 3.0 or later`);
  showStep?.({ kind: 'backup', atMs: backup.beganMs, bytes: described.bytes });
  const prefixes = new Prefixes(prefix, () => new Size());
  return bucket.withDatabase(described, async (file) => {
    const { keys, revision } = await readState(file, backup.from, (key, bytes) => {
      if (key.startsWith(prefix)) prefixes.findCounts(key).bytesWithHistory += bytes;
    });
    for (const [key, bytes] of keys.sizes(prefixRange(prefix))) {
      const size = prefixes.findCounts(key);
      size.keys++;
      size.bytes += bytes;
    }
    keys.close();
    return {
      atMs: backup.beganMs,
      revision,
      fileBytes: statSync(file).size,
      total: prefixes.total(),
      prefixes: prefixes.rows(),
    };
  });
}
