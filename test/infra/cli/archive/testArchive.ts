/** An archive in a local AWS whose times the caller chooses, and the commands that read it. */
import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { archivedBackupKey, encodePart, logPartKey, type Mark } from '#model/formats/archive.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { archiveMember } from '#storage/dataArchive.ts';
import { type LogRecord, parseEntryPlace } from '#storage/wal/records.ts';
import type { TestAws } from '../../local/aws/testAws.ts';
import type { NamedEtcd } from './namedEtcd.ts';

export const etcdVersion = latestPatch('3.5');

/** From now on, `--data` with the folder of the local AWS reads this bucket. */
export function createArchive(aws: TestAws, bucket: string) {
  const { store } = aws.localAws.services.s3;
  const { endpoint: awsEndpoint, region, credentials } = aws.client();
  store.createBucket(bucket);
  const outputs = { ClusterName: 'etcd', BucketName: bucket };
  writeFileSync(join(aws.folder, 'endpoints.json'), JSON.stringify({ awsEndpoint, region, credentials, outputs }));
  const put = (key: string, content: Buffer) => store.put(bucket, key, Readable.from([content])).then(() => key);
  return {
    put,
    /** Returns the key of its data. */
    async addBackup(etcd: NamedEtcd, atMs: number, archive = 'first'): Promise<string> {
      const [{ index, revision }, database] = [await etcd.status(), await etcd.snapshot()];
      // Without the log, whose 64 MB of zeros take most of the time.
      const data = await buffer(
        archiveMember(join(aws.folder, 'none'), async () => ({
          bytes: database.length,
          content: Readable.from([database]),
        })),
      );
      const key = await put(`base/token/${archive}/${atMs}.tar.gz`, data);
      const described = { key, bytes: data.length, sha256: hash('sha256', data), etcdVersion, lastRevision: revision };
      await put(
        archivedBackupKey('token', { archive, from: index, upTo: index, beganMs: atMs, atMs }),
        Buffer.from(JSON.stringify(described)),
      );
      return key;
    },
    /** Returns its key. */
    addPart(entries: readonly LogRecord[], marks: readonly Mark[], archive = 'first'): Promise<string> {
      const { index: first, term } = parseEntryPlace(entries[0] as LogRecord);
      const key = logPartKey('token', {
        archive,
        first,
        last: first + entries.length - 1,
        term,
        atMs: marks.at(-1)?.atMs ?? 0,
      });
      return put(
        key,
        gzipSync(encodePart({ cluster: 'etcd', clusterId: archive, etcdVersion, writes: 0, marks, entries }), {
          level: 1,
        }),
      );
    },
  };
}
