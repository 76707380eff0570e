/** The undo of deletions gives what the clients of a real etcd saw right before them. `SEEDS=1-20` runs more. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, jest, test } from '@jest/globals';
import { archivedBackupKey, encodePart, formatBackupDataKey, logPartKey, type Mark } from '#model/formats/archive.ts';
import { formatDoubtKey } from '#model/formats/doubts.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { archiveMember } from '#storage/dataArchive.ts';
import { field } from '#storage/protobuf/wire.ts';
import { parseEntryPlace } from '#storage/wal/records.ts';
import { exchange } from '../../../../agent/clients/http.ts';
import { getObject } from '../../../../tasks/aws/objects.ts';
import { handler } from '../../../../tasks/recovery/index.ts';
import type { RestoredKeys } from '../../../../tasks/recovery/tasks.ts';
import { stubVariable } from '../../../environment.ts';
import { fakeOnly } from '../../../fakes/time.ts';
import { newFolder } from '../../../folders.ts';
import { encoded, startNamedEtcd } from '../../../infra/cli/archive/namedEtcd.ts';
import { expectLabelled } from '../../../jest/expectations.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { ownAddress } from '../../../loopback.ts';
import { chooseSeeds } from '../../../seeds.ts';
import { type Random, seeded } from '../../../simulation/random.ts';
import { at, execution, ms, now, record } from '../../localCluster.ts';
import { archive, put, remove, useLocalArchive } from '../localArchive.ts';

useLocalArchive();
const etcdVersion = latestPatch('3.6');
const clients = ['ann', 'bob', null] as const;
type Request = readonly [method: string, message: Buffer];
type StoredKey = { readonly key: string; readonly value?: string; readonly lease?: string };

/** One etcd, whose log is archived after each request. Request N is sent in second N. */
async function startArchivedEtcd() {
  jest.useRealTimers();
  const etcd = await startNamedEtcd(etcdVersion, ownAddress(1));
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
        JSON.stringify({ key: data, bytes: content.length, sha256: hash('sha256', content), etcdVersion }),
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

function pickRequest(random: Random, second: number, revision: number): Request {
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

async function readDeleted(request: object) {
  const run = (task: string, input: object) => handler({ task, input, state: task, redrives: 0, execution });
  const result = (await run('readKeys', { execution, request: await run('checkKeys', { request }) })) as RestoredKeys;
  const file = String(await getObject(result.object)).replaceAll(/"lease":(\d+)/g, '"lease":"$1"');
  return { ...result, kvs: JSON.parse(file).kvs as readonly StoredKey[] };
}

const seconds = 120;
const sorted = (keys: Iterable<StoredKey>) =>
  [...keys].sort((one, other) => (atob(one.key) < atob(other.key) ? -1 : 1));

test.each(chooseSeeds([1], 3))('seed %i: each key has its last value before its last deletion', async (seed) => {
  const random = seeded(seed);
  const etcd = await startArchivedEtcd();
  // With little memory, this value makes the search replay twice.
  await etcd.call('ann', 'KV/Put', encoded('/c/large', 'x'.repeat(300_000)));
  await etcd.archiveUntil(0);
  await etcd.backUp(0);
  const deletions: { second: number; client: string; before: StoredKey }[] = [];
  let before = await etcd.readKeys();
  for (let second = 1; second <= seconds; second++) {
    const client = random.pick(clients);
    const [method, message] = pickRequest(random, second, (await etcd.status()).revision);
    // etcd refuses some, such as a put with a lease that does not exist.
    await etcd.call(client, method, message).catch(() => {});
    const after = await etcd.readKeys();
    const gone =
      method === 'Lease/LeaseRevoke' ? [] : before.filter(({ key }) => !after.some((one) => one.key === key));
    for (const { key, value, lease } of gone)
      deletions.push({
        second,
        client: client ?? '',
        before: { key, ...(value && { value }), ...(lease && { lease }) },
      });
    before = after;
    await etcd.archiveUntil(second);
    if (second % 40 === 0) await etcd.backUp(second);
  }
  await etcd.end();
  expect(deletions.length).toBeGreaterThan(10);

  async function compare(since: number, until: number, prefix = '/', deletedBy?: string) {
    const request = { prefix, deletedSince: at(since), deletedUntil: at(until), deletedBy };
    const matching = deletions.filter(
      ({ second, client, before: { key } }) =>
        second > since && second <= until && (deletedBy ?? client) === client && atob(key).startsWith(prefix),
    );
    const { kvs, incomplete, warnings = [] } = await readDeleted(request);
    const expected = sorted(new Map(matching.map(({ before }) => [before.key, before])).values());
    expectLabelled({ kvs, incomplete }, JSON.stringify(request)).toEqual({ kvs: expected });
    return warnings.join();
  }
  for (let trial = 0; trial < 8; trial++) {
    stubVariable('AWS_LAMBDA_FUNCTION_MEMORY_SIZE', trial % 2 === 0 ? '3008' : '1');
    const since = random.below(seconds);
    const prefix = random.pick(['/', '/', '/a/', '/b/']);
    await compare(since, since + 1 + random.below(60), prefix, random.pick([undefined, undefined, 'ann', '']));
  }
  stubVariable('AWS_LAMBDA_FUNCTION_MEMORY_SIZE', '3008');
  await compare(-3_600, 3_000);

  const [first, second] = etcd.backups;
  await put(second?.data ?? '', 'damaged');
  expect(await compare(41, seconds)).toContain(second?.key);
  await put(formatDoubtKey('etcd', { member: 'i-1', sinceMs: ms(-1), untilMs: ms(1) }), '');
  expect(await compare(1, 39)).toContain(first?.key);
  for (const part of [etcd.parts.at(-1), etcd.parts.at(-2), etcd.parts.at(-3)]) remove(part ?? '');
  expect((await readDeleted({ prefix: '/', deletedSince: at(81) })).incomplete).toContain('has no log');
  remove(etcd.parts[10] ?? '');
  const inGap = await readDeleted({ prefix: '/', deletedSince: at(1), deletedUntil: at(39) });
  expect(inGap.incomplete).toContain('has no log');
});

test('one execution finds 10,000 keys that were created and deleted in the period', async () => {
  const etcd = await startArchivedEtcd();
  await etcd.backUp(0);
  for (const kind of ['put', 'delete'])
    for (let batch = 0; batch < 100; batch++) {
      const keys = Array.from({ length: 100 }, (_, number) => `/app/${100 * batch + number}`);
      const steps = keys.map((key) => (kind === 'put' ? field(2, encoded(key, key)) : field(3, encoded(key))));
      await etcd.call('job', 'KV/Txn', Buffer.concat(steps.map((step) => field(2, step))));
    }
  await etcd.archiveUntil(1);
  await etcd.end();
  const { keys, kvs } = await readDeleted({ prefix: '/app/', deletedSince: at(0) });
  expect([keys, kvs.filter(({ key, value }) => key !== value)]).toEqual([10_000, []]);
});
