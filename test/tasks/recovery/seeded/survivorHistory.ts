/** Plays a history on a real cluster, and keeps the data of members at some moments: they hang or lag from then on. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import type { LastBackup } from '#model/data/backups.ts';
import type { ArchiveRecord } from '#model/formats/archive.ts';
import { createEtcdClient } from '../../../../agent/clients/etcd/etcdClient.ts';
import { awaitCommit } from '../../../agent/etcdServer.ts';
import { newFolder } from '../../../folders.ts';
import type { Random } from '../../../simulation/machinery/random.ts';
import { createAgents } from './agents.ts';
import { createClients } from './clients.ts';
import { parseDescription } from './damage.ts';
import { listBackups } from './expected.ts';
import { type History, shuffle } from './history.ts';
import { call, createMembers, type Member } from './members.ts';

export interface KeptMember {
  readonly dataDir: string;
  /** Of the last write that it has. Each write of this history raises the revision by one. */
  readonly revision: number;
}

export interface SurvivorHistory extends History {
  /** In the order of time. The first one has hung since the first backup, and the last one has all writes. */
  readonly kept: readonly KeptMember[];
  /** Of the last write in the archive. */
  readonly archivedRevision: number;
  readonly lastBackup: LastBackup;
}

/** Returns a copy of a member's data with all writes so far. */
export async function copyData(member: Member): Promise<string> {
  // A linearizable read waits until this member has applied all entries.
  const { header } = await call(member, '/kv/range', { key: 'AA==' });
  // The copy must not meet the commit of the last write. Revision 1 is that of an empty database.
  if (Number(header.revision) > 1) await awaitCommit(member.dataDir, Number(header.revision));
  const dataDir = join(newFolder(), 'data');
  cpSync(member.dataDir, dataDir, { recursive: true });
  return dataDir;
}

export async function playWithSurvivors(random: Random, version: string, beginMs: number): Promise<SurvivorHistory> {
  let nowMs = beginMs;
  const members = createMembers(version, random.pick([10, 10_000]));
  const agents = createAgents(members, () => nowMs);
  const clients = createClients(members, random, () => nowMs);
  const kept: KeptMember[] = [];
  const getRevision = () => clients.seen.at(-1)?.revision ?? 0;

  async function tick(ms = 1_000) {
    nowMs += ms;
    await agents.runRound();
  }

  async function write(count = 1 + random.below(5)) {
    for (let left = count; left > 0; left--) {
      await clients.put();
      if (random.chance(0.7)) await tick();
    }
  }

  /** Only health checks write to the log, and the archive gets all of it. */
  async function idle() {
    for (let left = 3; left > 0; left--) {
      await createEtcdClient({ ...(await members.findLeader()), timeoutMs: 60_000 }).probe('i-1');
      await tick();
    }
    await tick(601_000);
  }

  async function keepMember() {
    kept.push({ dataDir: await copyData(random.pick(members.all)), revision: getRevision() });
  }

  async function backUp() {
    await tick();
    await agents.backUp(random.pick(members.all), async () => {});
  }

  const events = [
    idle,
    backUp,
    () => members.moveLeader(random.pick(members.all)),
    async () => agents.crashBeforeNote(),
    async () => void (await call(await members.findLeader(), '/kv/compaction', { revision: getRevision() })),
  ];
  try {
    await members.start();
    await clients.addUsers();
    await clients.put();
    await backUp();
    await keepMember();
    for (const event of shuffle(events, random)) {
      await write();
      await keepMember();
      await event();
      await tick();
    }
    await write();
    // This one lags only by health checks.
    await keepMember();
    await idle();
    await keepMember();
    if (random.chance(0.5)) await backUp();
    const archivedRevision = getRevision();
    for (let left = 3; left > 0; left--) await clients.put();
    await keepMember();
    const record = agents.table.archive as ArchiveRecord;
    const history = { seen: clients.seen, objects: agents.objects, record, endMs: nowMs };
    const lastBackup = parseDescription(agents.objects, listBackups(history).at(-1)?.key as string);
    return { ...history, kept, archivedRevision, lastBackup };
  } finally {
    await members.destroy();
  }
}
