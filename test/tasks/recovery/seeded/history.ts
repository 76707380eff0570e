/** Plays the history of a seed on a real cluster, and returns its archive with what the clients have seen. */
import type { ArchiveRecord } from '#model/formats/archive.ts';
import { createEtcdClient, readEtcdVersion } from '../../../../agent/clients/etcd/etcdClient.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import type { Random } from '../../../simulation/machinery/random.ts';
import { createAgents } from './agents.ts';
import { createClients, type SeenState } from './clients.ts';
import { createMembers } from './members.ts';

export interface History {
  readonly seen: readonly SeenState[];
  /** The bucket, by key. */
  readonly objects: ReadonlyMap<string, Buffer>;
  readonly record: ArchiveRecord;
  readonly endMs: number;
}

export interface HistoryOptions {
  /** The release at the beginning, and that after the upgrade. */
  readonly versions: readonly [string, string];
  /** How often each kind of event happens. */
  readonly repeats: number;
  /** How many values are large. The members then keep few entries, as with `boundLog`. */
  readonly largeValues?: number;
}

export function shuffle<Item>(items: readonly Item[], random: Random): Item[] {
  const left = [...items];
  return items.flatMap(() => left.splice(random.below(left.length), 1));
}

export async function playHistory(
  random: Random,
  { versions: [firstVersion, lastVersion], repeats, largeValues = 0 }: HistoryOptions,
  beginMs: number,
): Promise<History> {
  let nowMs = beginMs;
  const large = largeValues > 0 ? { bytes: largeValues * 700_000, catchUpEntries: random.pick([1, 5, 25]) } : undefined;
  const members = createMembers(firstVersion, random.pick(large ? [3, 10, 25] : [10, 50, 10_000]), large);
  const agents = createAgents(members, () => nowMs);
  const clients = createClients(members, random, () => nowMs, largeValues);

  /** Agents note the time at least once a second. */
  async function tick(ms = random.pick([250, 1_000])) {
    nowMs += ms;
    await agents.runRound();
  }

  async function write(count = 1 + random.below(4)) {
    for (let left = count; left > 0; left--) {
      await clients.sendAny();
      if (random.chance(0.7)) await tick();
    }
  }

  const checkHealth = async () => createEtcdClient({ ...(await members.findLeader()), timeoutMs: 60_000 }).probe('i-1');

  /** Only health checks write to the log. */
  async function idle(seconds = random.pick([1, 3, 12])) {
    for (let left = seconds; left > 0; left--) {
      await tick(1_000);
      await checkHealth();
    }
    await tick();
  }

  async function backUp(meanwhile = async () => {}) {
    await tick(1_000);
    await agents.backUp(random.pick(members.all), meanwhile);
  }

  /** The next part has marks from before the backup, whose last entry is no write. */
  async function backUpInsidePart() {
    await idle(3);
    await clients.put();
    await tick(1_000);
    await clients.put();
    await checkHealth();
    await tick(250);
    await agents.backUp(random.pick(members.all), async () => {});
  }

  async function upgrade() {
    for (const member of members.all) {
      await members.restart(member, lastVersion);
      await write();
      if (random.chance(0.25)) await backUp();
    }
    const minor = lastVersion.replace(/\d+$/, '0');
    for (const { address } of members.all)
      await eventually('the cluster version', async () => (await readEtcdVersion(address, 5_000)).cluster === minor);
  }

  const events = [
    idle,
    clients.writeWithAuth,
    () => backUp(write),
    backUpInsidePart,
    () => idle().then(() => backUp()),
    async function idleUntilChecksAreArchived() {
      await idle(3);
      await tick(601_000);
    },
    () => members.moveLeader(random.pick(members.all)),
    () => members.replaceOldest(random.chance(0.5)),
    members.addExistingMember,
    async () => agents.crashBeforeNote(),
  ];

  try {
    await members.start();
    await clients.addUsers();
    await clients.put();
    await backUp();
    for (const event of shuffle([upgrade, ...Array(repeats).fill(events).flat()], random)) {
      await write();
      await event();
      await tick();
      if (agents.needsBackup()) await backUp();
    }
    await backUpInsidePart();
    await clients.put();
    await idle(3);
    // No part follows such a backup.
    if (random.chance(0.5)) await backUp();
    await idle(random.pick([0, 12]));
    return { seen: clients.seen, objects: agents.objects, record: agents.table.archive as ArchiveRecord, endMs: nowMs };
  } finally {
    await members.destroy();
  }
}
