/**
 * Each undo command that `history` prints brings back what its deletion removed, and nothing else: no lock, and no key
 * with a lease. It names the keys that it skips. `SEEDS=1-20` runs more.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { putKeys } from '../../../../agent/commands/putKeys.ts';
import { parseCommandLine } from '../../../../infra/cli/commands.ts';
import { openObject } from '../../../../tasks/aws/objects.ts';
import { summarizeKeys } from '../../../../tasks/recovery/decide/keysSummary.ts';
import { contextWith } from '../../../agent/commands/fakeMember.ts';
import { startCommand } from '../../../cluster/support/commands.ts';
import { newFolder } from '../../../folders.ts';
import { encoded } from '../../../infra/cli/archive/namedEtcd.ts';
import { expectLabelled } from '../../../jest/expectations.ts';
import { chooseSeeds } from '../../../seeds.ts';
import { type Random, seeded } from '../../../simulation/machinery/random.ts';
import { at, localAws } from '../../localCluster.ts';
import { bucket, useLocalArchive } from '../localArchive.ts';
import { clients, pickRequest, readDeleted, type StoredKey, startArchivedEtcd } from './archivedEtcd.ts';
import { acquire, canAcquire, locks } from './locks.ts';

useLocalArchive();
const seconds = 100;
const requestBytes = 65_536;
type Etcd = Awaited<ReturnType<typeof startArchivedEtcd>>;

interface Deletion {
  readonly revision: number;
  readonly second: number;
  readonly client: string;
  readonly removed: readonly StoredKey[];
}

type Changes = readonly { readonly revision: number; readonly undo?: string; readonly undoAll?: string }[];

async function readHistory(...scope: readonly string[]): Promise<{ changes: Changes; bursts: readonly string[] }> {
  const { endpoint: awsEndpoint, credentials, context } = localAws;
  const [folder, outputs] = [newFolder(), { ClusterName: 'etcd', BucketName: bucket }];
  const endpoints = { awsEndpoint, region: context.region, credentials, outputs };
  writeFileSync(join(folder, 'endpoints.json'), JSON.stringify(endpoints));
  const words = ['history', ...scope, '--from', at(0), '--to', at(seconds), '--json', '--data', folder];
  const { code, stdout, stderr } = await startCommand(process.execPath, ['infra/cli/main.ts', ...words]).ended;
  expectLabelled(code, stderr).toBe(0);
  return { ...JSON.parse(stdout), bursts: stderr.match(/(?<=^undo all .*: )npx .*/gm) ?? [] };
}

/** The keys that are typed here need no quotes. */
async function readInput(command: string) {
  const words = command.split(' ').map((word) => (word === "''" ? '' : word));
  return (await parseCommandLine(words.slice(2))).input as Readonly<Record<string, string | undefined>>;
}

const byKey = (keys: readonly StoredKey[]) =>
  Object.fromEntries(keys.map(({ key, value, lease }) => [atob(key), { value, lease }]));

const nameOf = ({ key }: StoredKey) => Buffer.from(key, 'base64').toString();

/** Returns the client and the method of the next request, and the function that sends it. */
async function prepareRequest(etcd: Etcd, random: Random, second: number) {
  if (random.chance(0.08))
    return { client: null, method: 'KV/DeleteRange', send: await acquire(etcd.plainUrl, random.pick(locks)) };
  const client = random.pick(clients);
  const large = encoded(random.pick(['/a/1', '/a/3', '/b/1']), 'x'.repeat(requestBytes - 36 - random.below(30)));
  const [method, message] = random.chance(0.1)
    ? (['KV/Put', large] as const)
    : pickRequest(random, second, (await etcd.status()).revision);
  return { client, method, send: () => etcd.call(client, method, message).catch(() => {}) };
}

async function sendRequests(etcd: Etcd, random: Random) {
  const deletions: Deletion[] = [];
  for (let second = 1; second <= seconds; second++) {
    // Several requests share a mark of time.
    for (let count = 1 + random.below(2); count > 0; count--) {
      const { client, method, send } = await prepareRequest(etcd, random, second);
      const before = await etcd.readKeys();
      await send();
      const after = byKey(await etcd.readKeys());
      const removed = before.filter(({ key }) => !(atob(key) in after));
      if (removed.length > 0 && method !== 'Lease/LeaseRevoke')
        deletions.push({ revision: (await etcd.status()).revision, second, client: client ?? '', removed });
    }
    await etcd.archiveUntil(second);
    // The next requests are made during its upload.
    if (second % 40 === 0) await etcd.backUp(second + 10);
  }
  return deletions;
}

test.each(chooseSeeds([1], 3))('seed %i: the keys are those of the model after each undo', async (seed) => {
  const random = seeded(seed);
  const etcd = await startArchivedEtcd([`--max-request-bytes=${requestBytes}`]);
  await etcd.backUp(0);
  const deletions = await sendRequests(etcd, random);
  expect(deletions.length).toBeGreaterThan(10);
  // A lease that was revoked and granted again counts as the same one.
  for (const lease of [1n, 2n ** 62n + 1n])
    await etcd.call(null, 'Lease/LeaseGrant', encoded(3_600, lease)).catch(() => {});

  /** Erases most keys on purpose, and writes another one, before the command runs. */
  async function expectUndo(command: string, removed: readonly StoredKey[]): Promise<void> {
    for (const { key } of await etcd.readKeys())
      if (random.chance(0.8)) await etcd.call(null, 'KV/DeleteRange', encoded(atob(key)));
    await etcd.call(null, 'KV/Put', encoded(random.pick(['/a/1', '/a/2', '/b/1']), 'newer'));
    const current = await etcd.readKeys();
    const { object, request, keys, incomplete } = await readDeleted(await readInput(command));
    const { onlyMissing = false, withLeases = false } = request;
    const member = contextWith({ address: new URL(etcd.plainUrl).host, download: (key: string) => openObject(key) });
    const put = await putKeys({ object, onlyMissing, withLeases }, member);
    expectLabelled(await Promise.all(locks.map((lock) => canAcquire(etcd.plainUrl, lock))), command).not.toContain(
      false,
    );

    const last = [...new Map(removed.map((one) => [one.key, one])).values()];
    const { leased = [], others = [] } = Object.groupBy(last, ({ lease }) => (lease ? 'leased' : 'others'));
    const { skippedKeys = [], tooLargeKeys = [] } = put;
    const { skipped = [], returned = [] } = Object.groupBy(others, (one) =>
      tooLargeKeys.includes(nameOf(one)) && atob(one.value ?? '').length > requestBytes - 100 ? 'skipped' : 'returned',
    );
    const after = { keys: byKey(await etcd.readKeys()), incomplete };
    expectLabelled(after, command).toEqual({ keys: byKey([...returned, ...current]) });
    expectLabelled([put.skipped, skippedKeys.toSorted()], command).toEqual([leased.length, leased.map(nameOf).sort()]);
    const isComplete = skipped.length === 0 && others.length > 0;
    expectLabelled(summarizeKeys({ keys, put }).isComplete, command).toBe(isComplete);
  }

  const scopes = [
    [['--prefix', '/'], () => true],
    [['--prefix', '/a/'], (key: string) => key.startsWith('/a/')],
    [['/b/1'], (key: string) => key === '/b/1'],
    [['--hex', Buffer.from('/a/\xff\0', 'latin1').toString('hex')], (key: string) => key === '/a/\xff\0'],
  ] as const;
  for (const [scope, isShown] of scopes) {
    const { changes, bursts } = await readHistory(...scope);
    const selectShown = ({ removed }: Deletion) => removed.filter(({ key }) => isShown(atob(key)));
    for (const deletion of deletions.filter((one) => selectShown(one).length > 0)) {
      const { undo, undoAll } =
        changes.find((one) => one.revision === deletion.revision && (one.undo ?? one.undoAll)) ?? {};
      if (undo !== undefined) await expectUndo(undo, selectShown(deletion));
      if (undoAll !== undefined) await expectUndo(undoAll, deletion.removed);
      else expect([typeof undo, selectShown(deletion)]).toEqual(['string', deletion.removed]);
    }
    for (const command of bursts) {
      const { deletedSince = '', deletedUntil = '', deletedBy } = await readInput(command);
      const isOfBurst = ({ second, client }: Deletion) =>
        at(second) > deletedSince && at(second) <= deletedUntil && client === (deletedBy ?? client);
      await expectUndo(command, deletions.filter(isOfBurst).flatMap(selectShown));
    }
  }
});
