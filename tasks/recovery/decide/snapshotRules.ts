/** Decides whether a file of `etcdctl snapshot save` can become the data of a cluster. Pure. */
import type { RecoveringRecord } from '#model/record/recoveryRecord.ts';
import { compareVersions, isOlderMinor, parseMinor } from '#model/versions/versions.ts';

export const snapshotUrlForm = 'the URL of a file in S3, such as "s3://BUCKET/snapshots/etcd.db"';

/** Returns null if the text is no such URL. The key is taken as it is written, as the AWS CLI does. */
export function parseSnapshotUrl(url: unknown): { readonly bucket: string; readonly key: string } | null {
  if (typeof url !== 'string') return null;
  const [, bucket, key] = /^s3:\/\/([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])\/(.*[^/])$/i.exec(url.trim()) ?? [];
  return bucket === undefined || key === undefined ? null : { bucket, key };
}

/** Signatures as in file(1): position, bytes in hex. bbolt's follows the header of its first page. */
const signatures = {
  database: [16, 'edda0ced'],
  gzip: [0, '1f8b'],
  zstd: [0, '28b52ffd'],
  zip: [0, '504b0304'],
  xz: [0, 'fd377a585a00'],
  bzip2: [0, '425a68'],
  lz4: [0, '04224d18'],
  tar: [257, '7573746172'],
} as const;

export type FileKind = keyof typeof signatures | 'unknown';

/** Returns the kind of a file from its first 512 bytes. */
export function detectFileKind(head: Buffer): FileKind {
  const found = Object.entries(signatures).find(
    ([, [at, hex]]) => head.toString('hex', at, at + hex.length / 2) === hex,
  );
  return (found?.[0] as FileKind | undefined) ?? 'unknown';
}

/** A snapshot is the database, whose size is a multiple of 512, and its SHA-256 (etcdutl: hasChecksum). */
export const checksumBytes = 32;

export const cutShort = 'it is cut short. Upload it again, or use another copy';

export const wrongChecksum = `its checksum is wrong: it is damaged or cut short. Upload it again, or use another copy. If there is none, remove its last ${checksumBytes} bytes, and add "acceptDatabaseFile": true. Some values can then be wrong`;

export const databaseFileWarning =
  'the file is a database without a checksum. It can lack the last writes of its member, which were only in the log, and etcd has checked its structure but not its values';

/** The last resort if no source can be restored as it is. */
export const fileHint =
  'If you have a file of etcdctl snapshot save, or the member/snap/db of a member, restore that (docs/archive.md#snapshot-files)';

/** Returns why a file is no whole snapshot; null if only its checksum is left to check. */
export function findFormRefusal(kind: FileKind, bytes: number, acceptsDatabaseFile = false): string | null {
  if (bytes === 0) return 'it is empty';
  if (kind === 'tar' || kind === 'zip') return `it is a ${kind} archive. Unpack it, and upload the snapshot in it`;
  if (kind === 'unknown') return 'it is no file of etcdctl snapshot save';
  if (kind !== 'database') return `it is compressed with ${kind}. Decompress it, and upload it again`;
  if (bytes % 512 === checksumBytes) return null;
  if (bytes % 512 !== 0) return cutShort;
  if (acceptsDatabaseFile) return null;
  return 'it has no checksum: it is cut short, or a copy of member/snap/db, which can lack the last writes. To restore such a copy if etcd finds it intact, add "acceptDatabaseFile": true';
}

export interface SnapshotFacts {
  /** X.Y.Z of the cluster that wrote it; null if the file does not record it. */
  readonly version: string | null;
  readonly hasAuth: boolean;
  /** SHA-256 of the database, in hex. */
  readonly checksum: string;
  /** Whether the file had no checksum. */
  readonly isDatabaseFile: boolean;
}

/** The cluster that gets the data. */
export interface SnapshotTarget {
  /** X.Y.Z */
  readonly version: string;
  readonly isSecure: boolean;
  /** Whether it takes data that etcd had marked as corrupt. */
  readonly acceptCorrupt?: boolean | undefined;
  /** Whether it takes a copy of `member/snap/db`. */
  readonly acceptDatabaseFile?: boolean | undefined;
  /** Returns why the cluster cannot hold a database of this size. Absent: any size is accepted. */
  readonly sizeRefusal?: (databaseBytes: number) => string | null;
}

/** No older release loads what etcdutl restores, or takes the common name of a certificate for its user. */
const oldestTarget = '3.2.0';

/** Returns why the cluster cannot get this data; null if it can. */
export function findTargetRefusal(
  { version, hasAuth }: Pick<SnapshotFacts, 'version' | 'hasAuth'>,
  target: SnapshotTarget,
): string | null {
  if (compareVersions(target.version, oldestTarget) < 0)
    return `the cluster has etcd ${target.version}, and needs 3.2 or later for such a file. Create a cluster with a later release from it (restoreFrom)`;
  if (version !== null && isOlderMinor(target.version, version))
    return `it is of etcd ${parseMinor(version)}, and the cluster has ${target.version}. Use a cluster with ${parseMinor(version)}`;
  if (hasAuth && !target.isSecure)
    return 'it has auth on, and the agents cannot authenticate without TLS. Use a cluster with TLS';
  return null;
}

/** Returns the URL of the file that a recovery restores; null if it restores other data. */
export function findSnapshotUrl(from: RecoveringRecord['from'] | undefined): string | null {
  return from?.find(({ member }) => parseSnapshotUrl(member) !== null)?.member ?? null;
}
