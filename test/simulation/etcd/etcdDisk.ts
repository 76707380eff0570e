/** The data directory of a simulated etcd, with a log that agents can read. */
import { appendFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { compareVersions } from '#model/versions/versions.ts';
import { crc32c } from '#storage/crc32c.ts';
import { recordKinds } from '#storage/wal/records.ts';
import { createLogWriter } from '#storage/wal/writer.ts';
import { message } from '../../protobuf.ts';
import { databaseOf } from './etcdDatabase.ts';
import type { Entry, EtcdNode } from './etcdNode.ts';
import type { V2Store } from './etcdV2Store.ts';
import { noKeys, type SavedKeys } from './etcdV3Store.ts';

export interface EtcdDisk {
  readonly node: EtcdNode;
  /** Release of the last start. */
  version: string;
  /** `--snapshot-count` */
  snapshotCount: number;
  /** `--quota-backend-bytes` */
  quotaBytes: number;
  /** The most that the keys and their history have taken since the last defragmentation. */
  fileBytes: number;
  /** Whether its etcd 3.5 has replayed entries of 2.x, and serves no v3 API since. */
  replaysEtcd2: boolean;
  /** As in the cluster. The other indexes count from it. */
  readonly firstIndex: number;
  /** Index of the last entry. */
  readonly last: number;
  /** Index of the newest raft snapshot. A start replays the entries after it. */
  readonly snapshotAt: number;
  /** Whether that snapshot contains keys of the v2 API. */
  readonly snapshotHasV2: boolean;
  /** Index of the last entry that the v3 database knows. */
  readonly databaseAt: number;
  /**
   * Creates what is missing.
   * @param clusterId hex
   * @param received index of the snapshot that the leader sends to a new member
   */
  begin(clusterId: string, received: number): void;
  /** Writes the v3 database, as etcd does before it exits. */
  save(keys: SavedKeys): void;
  /** Appends the entries that it does not have. */
  write(entries: readonly Entry[]): void;
}

const hex = (number: number) => number.toString(16).padStart(16, '0');

export const logFileIn = (dataDir: string) => join(dataDir, 'member', 'wal', `${hex(0)}-${hex(0)}.wal`);

/** @param keys of the v3 API before the first entry of the log */
export function createEtcdDisk(
  dataDir: string,
  node: EtcdNode,
  store: V2Store,
  keys = noKeys,
  firstIndex = 0,
): EtcdDisk {
  const [log, snap] = ['wal', 'snap'].map((name) => join(dataDir, 'member', name)) as [string, string];
  const file = logFileIn(dataDir);
  const database = join(snap, 'db');
  const { begin, add } = createLogWriter(true);
  const append = (kind: number, ...fields: Parameters<typeof message>[0]) => add({ kind, data: message(fields) });
  const hasDatabase = () => compareVersions(disk.version, '3.0.0') >= 0;

  function snapshot(index: number): void {
    Object.assign(disk, { snapshotAt: index, snapshotHasV2: !store.isEmpty });
    if (hasDatabase()) disk.databaseAt = index;
    writeFileSync(join(snap, `${hex(1)}-${hex(firstIndex + index)}.snap`), snapshotOf(store, firstIndex + index));
  }

  const disk = {
    node,
    firstIndex,
    version: '',
    snapshotCount: 0,
    quotaBytes: Number.POSITIVE_INFINITY,
    fileBytes: 0,
    replaysEtcd2: false,
    last: 0,
    snapshotAt: 0,
    snapshotHasV2: false,
    databaseAt: 0,
    begin(clusterId: string, received: number) {
      if (node.data === null) return;
      for (const folder of [log, snap]) mkdirSync(folder, { recursive: true });
      if (hasDatabase() && !existsSync(database)) disk.save(keys);
      if (existsSync(file)) return;
      const ids = [node.data.memberId, clusterId].map((id) => BigInt(`0x${id}`));
      writeFileSync(
        file,
        Buffer.concat([
          begin,
          append(recordKinds.metadata, ...ids),
          append(recordKinds.snapshot, firstIndex, Math.sign(firstIndex)),
        ]),
      );
      if (firstIndex > 0) snapshot(0);
      if (received > 0) snapshot(received);
    },
    save(saved: SavedKeys) {
      if (existsSync(snap)) writeFileSync(database, databaseOf(saved, firstIndex));
    },
    write(entries: readonly Entry[]) {
      if (!existsSync(file)) return;
      const records = [append(recordKinds.hardState, 1, 0, firstIndex + entries.length)];
      for (const { store: changed, type, data } of entries.slice(disk.last)) {
        records.push(append(recordKinds.entry, type, 1, firstIndex + ++disk.last, data));
        if (hasDatabase() && changed === 'v3') disk.databaseAt = disk.last;
      }
      appendFileSync(file, Buffer.concat(records));
      if (disk.last - disk.snapshotAt >= disk.snapshotCount) snapshot(disk.last);
    },
  };
  return disk;
}

/**
 * snappb.snapshot: 1 checksum, 2 data; raftpb.Snapshot: 1 data, 2 metadata; raftpb.SnapshotMetadata: 2 index, 3 term.
 */
function snapshotOf(store: V2Store, index: number): Buffer {
  const data = message([Buffer.from(store.saved()), message([null, index, 1])]);
  return message([crc32c(0, data), data]);
}
