/** The size of a backup just after a raft snapshot, against that of the compressed database. */
import { randomBytes } from 'node:crypto';
import { archiveMember } from '#storage/dataArchive.ts';
import { newestSnapshotIndex } from '#storage/dataDir.ts';
import { callEtcd } from '../../agent/clients/etcd/etcdCall.ts';
import { openSnapshot } from '../../agent/clients/etcd/etcdSnapshot.ts';
import { compressStream } from '../../agent/host/gzip.ts';
import { write } from '../../infra/local/rehearse/kv.ts';
import { type EtcdServer, startEtcd } from '../agent/etcdServer.ts';
import { eventually } from '../cluster/support/cluster.ts';
import { ownAddress } from '../loopback.ts';
import { printHeader } from './operation.ts';

/** With their keys and the free space in the pages, 750 such values take a MiB of the database. */
const values = { bytes: 1024, perMiB: 750, perTransaction: 100 };
/** As with `tuneMemory`. */
const entriesPerSnapshot = 10_000;
const timeoutMs = 600_000;

export async function reportBackupSize(version: string, sizesMiB: readonly number[]): Promise<void> {
  printHeader(['database (MiB)', 'compressed (MiB)', 'backup (MiB)', 'ratio', 'ratio with the whole log']);
  for (const sizeMiB of sizesMiB) {
    const flags = [`--snapshot-count=${entriesPerSnapshot}`, `--quota-backend-bytes=${8 * 1024 ** 3}`];
    await using server = await startEtcd(version, ownAddress(1), undefined, flags);
    await fillUntilRaftSnapshot(server, version, sizeMiB);
    const readDatabase = () => openSnapshot(server.address, version, timeoutMs);
    const database = await readDatabase();
    const compressedBytes = await countBytes(compressStream(database.content));
    const backupBytes = await countBytes(archiveMember(server.dataDir, readDatabase, 'needed'));
    const wholeBytes = await countBytes(archiveMember(server.dataDir, readDatabase, 'whole'));
    const sizes = [database.bytes, compressedBytes, backupBytes].map((bytes) => Math.round(bytes / 1024 ** 2));
    const ratios = [backupBytes, wholeBytes].map((bytes) => (bytes / compressedBytes).toFixed(2));
    process.stdout.write(`| ${[...sizes, ...ratios].join(' | ')} |\n`);
  }
}

/** Writes the data, and then small values until etcd makes its next raft snapshot. */
async function fillUntilRaftSnapshot({ address, dataDir }: EtcdServer, version: string, sizeMiB: number) {
  await eventually('etcd', () => write(address, version, 'small', 'x').then(() => true), 60_000);
  for (let first = 0; first < sizeMiB * values.perMiB; first += values.perTransaction) {
    const success = Array.from({ length: values.perTransaction }, (_, offset) => {
      const key = btoa(`/data/${String(first + offset).padStart(9, '0')}`);
      // Hex digits can be compressed to half.
      return { request_put: { key, value: btoa(randomBytes(values.bytes / 2).toString('hex')) } };
    });
    const request = { address, version, timeoutMs, path: '/kv/txn', body: { success } };
    // etcd gives up a request if the disk pauses for seconds.
    await eventually('a transaction', async () => (await callEtcd(request)).status === 200, 60_000);
  }
  const snapshotBefore = newestSnapshotIndex(dataDir);
  while (newestSnapshotIndex(dataDir) === snapshotBefore)
    await Promise.all(Array.from({ length: 20 }, () => write(address, version, 'small', 'x', timeoutMs)));
}

export async function countBytes(content: AsyncIterable<Buffer>): Promise<number> {
  let bytes = 0;
  for await (const chunk of content) bytes += chunk.length;
  return bytes;
}
