/** The undo of deletions gives what the clients of a real etcd saw right before them. `SEEDS=1-20` runs more. */
import { expect, test } from '@jest/globals';
import { formatDoubtKey } from '#model/formats/doubts.ts';
import { field } from '#storage/protobuf/wire.ts';
import { stubVariable } from '../../../environment.ts';
import { encoded } from '../../../infra/cli/archive/namedEtcd.ts';
import { expectLabelled } from '../../../jest/expectations.ts';
import { chooseSeeds } from '../../../seeds.ts';
import { seeded } from '../../../simulation/machinery/random.ts';
import { at, ms } from '../../localCluster.ts';
import { put, remove, useLocalArchive } from '../localArchive.ts';
import { clients, pickRequest, readDeleted, type StoredKey, startArchivedEtcd } from './archivedEtcd.ts';

useLocalArchive();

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

  async function compare(since: number, until: number, prefix = '/', deletedBy?: string, ignore?: string[]) {
    const request = { prefix, deletedSince: at(since), deletedUntil: at(until), deletedBy, ignore };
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
  await expect(compare(1, 39)).rejects.toThrow(first?.key);
  const ignore = ['doubtful'];
  expect(await compare(1, 39, '/', undefined, ignore)).toContain(first?.key);
  for (const part of [etcd.parts.at(-1), etcd.parts.at(-2), etcd.parts.at(-3)]) remove(part ?? '');
  expect((await readDeleted({ prefix: '/', deletedSince: at(81), ignore })).incomplete).toContain('has no WAL');
  remove(etcd.parts[10] ?? '');
  const inGap = await readDeleted({ prefix: '/', deletedSince: at(1), deletedUntil: at(39), ignore });
  expect(inGap.incomplete).toContain('has no WAL');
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
