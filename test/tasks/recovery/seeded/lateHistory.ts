/** Plays a history in which uploads fail and agents restart, and keeps what a loss at some moments would leave. */
import { createEtcdClient } from '../../../../agent/clients/etcd/etcdClient.ts';
import type { Random } from '../../../simulation/machinery/random.ts';
import { createAgents } from './agents.ts';
import { createClients, type SeenState } from './clients.ts';
import { shuffle } from './history.ts';
import { createMembers } from './members.ts';
import { createNotes } from './notes.ts';
import { copyData, type KeptMember } from './survivorHistory.ts';

export interface Moment {
  readonly atMs: number;
  /** What the clients had seen by then. No state occurs twice. */
  readonly seen: readonly SeenState[];
  readonly deletions: readonly { readonly key: string; readonly atMs: number }[];
  /** The periods in which the same agents have run beside the same leader, with or without uploads. */
  readonly watched: readonly { fromMs: number; toMs: number }[];
  /** Since when the agents and their uploads have worked; infinite if they do not. */
  readonly healthySinceMs: number;
  readonly objects: ReadonlyMap<string, Buffer>;
  readonly items: Readonly<Record<string, object>>;
  /** A member that was partitioned at some earlier time. */
  readonly survivor: KeptMember | null;
}

export async function playLateHistory(random: Random, version: string, beginMs: number): Promise<readonly Moment[]> {
  let nowMs = beginMs;
  const members = createMembers(version, 10_000);
  const agents = createAgents(members, () => nowMs);
  const notes = createNotes(members, agents, () => nowMs);
  const clients = createClients(members, random, () => nowMs);
  const moments: Moment[] = [];
  const keys: string[] = [];
  const deletions: Moment['deletions'][number][] = [];
  const watched: Moment['watched'][number][] = [];
  let watch: Moment['watched'][number] | null = null;
  let healthySinceMs = Infinity;
  let agentsRun = true;
  let survivor: KeptMember | null = null;

  /** Only health checks write to the log. */
  async function idle(seconds: number) {
    for (let left = seconds; left > 0; left--) {
      nowMs += 1_000;
      healthySinceMs = agentsRun && !agents.faults.uploadsFail ? Math.min(healthySinceMs, nowMs) : Infinity;
      if (!agentsRun) continue;
      await createEtcdClient({ ...(await members.findLeader()), timeoutMs: 60_000 }).probe('i-1');
      await notes.runRound(await agents.runRound());
      watch ??= { fromMs: nowMs, toMs: nowMs };
      watch.toMs = nowMs;
      if (!watched.includes(watch)) watched.push(watch);
    }
  }

  async function write() {
    for (let left = 2 + random.below(3); left > 0; left--) {
      const key = `/app/${clients.seen.length}`;
      await clients.send('/kv/put', { key: btoa(key), value: btoa(key) });
      if (keys.push(key) > 2) {
        const oldest = keys.shift() ?? '';
        await clients.send('/kv/deleterange', { key: btoa(oldest) });
        deletions.push({ key: oldest, atMs: nowMs });
      }
      await idle(random.pick([1, 1, 4]));
    }
  }

  function interruptWatch() {
    watch = null;
    healthySinceMs = Infinity;
  }

  async function restartAgents() {
    agents.restart();
    notes.restart();
    interruptWatch();
    agentsRun = true;
  }

  async function keepMoment() {
    // A cluster that is lost member by member first loses its leader.
    if (agentsRun && random.chance(0.5)) await notes.runRound(null);
    const items = { ...notes.items, archive: agents.table.archive ?? {}, backup: { last: agents.lastBackup() } };
    moments.push({
      ...structuredClone({ atMs: nowMs, seen: clients.seen, deletions, watched, healthySinceMs, items }),
      objects: new Map(agents.objects),
      survivor: random.chance(0.3) ? survivor : null,
    });
  }

  const events = [
    async () => {},
    restartAgents,
    async function stopAgents() {
      agentsRun = false;
    },
    () => members.moveLeader(random.pick(members.all)).then(interruptWatch),
    async function partitionMember() {
      survivor = { dataDir: await copyData(random.pick(members.all)), revision: clients.seen.at(-1)?.revision ?? 0 };
    },
  ];
  const phases = events.flatMap((event) => [true, false].map((uploadsFail) => ({ event, uploadsFail })));
  try {
    await members.start();
    await clients.addUsers();
    await write();
    await agents.backUp(random.pick(members.all), async () => {});
    await idle(2);
    deletions.length = 0;
    for (const { event, uploadsFail } of shuffle(phases, random)) {
      if (!agentsRun) await restartAgents();
      agents.faults.uploadsFail = uploadsFail;
      for (const step of [event, async () => {}]) {
        if (random.chance(0.8)) await write();
        await idle(random.pick([1, 2, 12]));
        await keepMoment();
        await step();
      }
    }
    return moments;
  } finally {
    await members.destroy();
  }
}
