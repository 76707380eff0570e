/** A real etcd with an archive, random requests that write and delete its keys, and the search for deletions. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { jest } from '@jest/globals';
import { archivedBackupKey, encodePart, formatBackupDataKey, logPartKey, type Mark } from '#model/formats/archive.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { archiveMember } from '#storage/dataArchive.ts';
import { field } from '#storage/protobuf/wire.ts';
import { parseEntryPlace } from '#storage/wal/records.ts';
import { exchange } from '../../../../agent/clients/http.ts';
import { getObject } from '../../../../tasks/aws/objects.ts';
import type { CheckedKeys, RestoredKeys } from '../../../../tasks/recovery/tasks.ts';
import { fakeOnly } from '../../../fakes/time.ts';
import { newFolder } from '../../../folders.ts';
import { encoded, startNamedEtcd } from '../../../infra/cli/archive/namedEtcd.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { ownAddress } from '../../../loopback.ts';
import type { Random } from '../../../simulation/machinery/random.ts';
import { recoveryHandler as handler } from '../../explained.ts';
import { execution, ms, now, record } from '../../localCluster.ts';
import { archive, put } from '../localArchive.ts';

const etcdVersion = latestPatch('3.6');
export const clients = ['ann', 'bob', null] as const;
type Request = readonly [method: string, message: Buffer];
export type StoredKey = { readonly key: string; readonly value?: string; readonly lease?: string };

/** One etcd, whose log is archived after each request. Request N is sent in second N. */
export async function startArchivedEtcd(flags: readonly string[] = []) {
  jest.useRealTimers();
  const etcd = await startNamedEtcd(etcdVersion, ownAddress(1), flags);
  onTestFinished(etcd.stop);
  await etcd.newEntries();
  let mark: Mark = { ...(await etcd.status()), atMs: ms(0) };
  const [parts, backups] = [[] as string[], [] as { key: string; data: string; second: number }[]];
  return {
    ...etcd,
    parts,
    backups,
    async readKeys(): Promise<readonly StoredKey[]> {
      const body = JSON.stringify({ key: btoa('/'), range_end: btoa('0') });
      const answer = await exchange({ method: 'POST', url: `${etcd.plainUrl}/v3/kv/range`, body, timeoutMs: 60_000 });
      return JSON.parse(answer.body).kvs ?? [];
    },
    async archiveUntil(second: number) {
      const marks = [
        { ...mark, atMs: ms(second - 1) },
        { ...(await etcd.status()), atMs: ms(second) },
      ] as const;
      const entries = (await etcd.newEntries()).filter((entry) => parseEntryPlace(entry).index > mark.index);
      if (entries.length === 0) return;
      const place = { archive, first: mark.index + 1, last: mark.index + entries.length, term: 2, atMs: ms(second) };
      const part = { cluster: 'etcd', clusterId: 'c', etcdVersion, writes: 0, marks, entries };
      parts.push(await put(logPartKey('etcd', place), gzipSync(encodePart(part))));
      mark = marks[1];
    },
    async backUp(second: number) {
      const database = await etcd.snapshot();
      const snapshot = async () => ({ bytes: database.length, content: Readable.from([database]) });
      const content = await buffer(archiveMember(join(newFolder(), 'none'), snapshot));
      const atMs = ms(second);
      const data = await put(formatBackupDataKey({ clusterToken: 'etcd', archive, atMs, member: 'i-1' }), content);
      const key = archivedBackupKey('etcd', { archive, from: mark.index, upTo: mark.index, beganMs: atMs, atMs });
      await put(
        key,
        JSON.stringify({
          lastRevision: mark.revision,
          key: data,
          bytes: content.length,
          sha256: hash('sha256', content),
          etcdVersion,
        }),
      );
      backups.push({ key, data, second });
    },
    async end() {
      await etcd.stop();
      fakeOnly(['Date'], Date.parse(now));
      await record({ archive: { id: archive, last: mark, at: new Date(mark.atMs).toISOString(), quietUntil: now } });
    },
  };
}

export function pickRequest(random: Random, second: number, revision: number): Request {
  const pickKey = () => `/${random.pick(['a', 'b'])}/${random.pick(['1', '2', '3', '\xff\0'])}`;
  const pickLease = () => random.pick([1n, 2n ** 62n + 1n]);
  const value = random.chance(0.1) ? '' : `value-${second}`;
  const putOne = (key = pickKey()) => encoded(key, value, random.chance(0.25) ? pickLease() : null);
  const range = () => (random.chance(0.25) ? encoded(random.pick(['/a/', '/a/2']), '/b/2') : encoded(pickKey()));
  const ifMissing = field(1, encoded(0, 0, pickKey()));
  const requests: readonly Request[] = [
    ...Array.from({ length: 5 }, (): Request => ['KV/Put', putOne()]),
    ['KV/DeleteRange', range()],
    ['KV/DeleteRange', range()],
    // Keeps the value, and changes the lease.
    ['KV/Put', encoded(pickKey(), null, pickLease(), null, 1)],
    ['KV/Txn', Buffer.concat([ifMissing, field(2, field(2, putOne())), field(3, field(3, range()))])],
    ['KV/Txn', Buffer.concat([field(2, field(3, range())), field(2, field(2, putOne('/c/moved')))])],
    ['Lease/LeaseGrant', encoded(3_600, pickLease())],
    random.chance(0.5) ? ['Lease/LeaseRevoke', encoded(pickLease())] : ['KV/Compact', encoded(revision)],
  ];
  return random.pick(requests);
}

export async function readDeleted(input: object) {
  const run = (task: string, input: object) => handler({ task, input, state: task, redrives: 0, execution });
  const request = (await run('checkKeys', { request: input })) as CheckedKeys;
  const result = (await run('readKeys', { execution, request })) as RestoredKeys;
  const file = String(await getObject(result.object)).replaceAll(/"lease":(\d+)/g, '"lease":"$1"');
  return { ...result, request, kvs: JSON.parse(file).kvs as readonly StoredKey[] };
}
