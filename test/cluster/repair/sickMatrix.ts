/**
 * One fault on a follower, the leader or all members, under etcd's Go client with 80 writes a second. The seconds are
 * asserted in simulated time (test/simulation/cases/health/sickCases.ts). `FIGURES=1` prints those of this run.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from '@jest/globals';
import type { Diagnosis } from '#model/rules/diagnosis.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { startApplication } from '../../applications/application.ts';
import { goClient } from '../../applications/goClient.ts';
import { type Load, startLoad } from '../../applications/load.ts';
import { whyNoGo } from '../../goProgram.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { createdCluster, eventually, statusOf, type TestCluster, type TestClusterOptions } from '../support/cluster.ts';
import { whyNoDiscovery } from '../support/etcdDiscovery.ts';
import { leaderFirst, type Member, settled } from '../support/group.ts';

export const singleVictims = ['a follower', 'the leader'] as const;
/** One fault hits all real members. The simulation does that with each fault. */
export const victims = [...singleVictims, 'all members'] as const;
type Victim = (typeof victims)[number];

export interface Sickness {
  readonly name: string;
  /** Returns the function that ends it. */
  begin(member: Member): Promise<() => unknown>;
  /** The agent must find this, and name no other cause. */
  readonly diagnosis: Diagnosis;
  /** The fault can be too short or too mild to be found. */
  readonly mayGoUnnoticed?: true;
  /** What else the agent may say of a sick member without being wrong. */
  readonly alsoRight?: readonly Diagnosis['condition'][];
  /** Whether a sick leader must lose the leadership. */
  readonly movesLeader: boolean;
}

export const whyNoMatrix = async (): Promise<string | null> => whyNoGo() ?? (await whyNoDiscovery());

/** Twice the time in which a member loses its clients. */
const watchedMs = 60_000;
/** A third of the writes reach each member, so that this many do not succeed by chance. */
const writesInRow = 400;

export async function openMatrixCluster(options: Partial<TestClusterOptions> = {}): Promise<TestCluster> {
  const cluster = await createdCluster({ members: 3, etcd: latestPatch('3.5'), tls: true, ...options });
  onTestFinished(cluster.close);
  return cluster;
}

async function servesSince(load: Load, from: number): Promise<boolean> {
  const last = (await load.writes(from, Date.now())).slice(-writesInRow);
  return last.length === writesInRow && last.every(({ error }) => error === null);
}

interface Sighting extends Diagnosis {
  readonly member: Member;
  readonly afterMs: number;
}

/** Collects the changes of all diagnoses until the signal. */
async function watchDiagnoses(members: readonly Member[], seen: Sighting[], signal: AbortSignal): Promise<void> {
  for (const beganAt = Date.now(); !signal.aborted; await sleep(1_000))
    for (const member of members) {
      const diagnosis = (await statusOf(member.address))?.diagnosis;
      const last = seen.findLast((one) => one.member === member);
      if (diagnosis && (diagnosis.condition !== last?.condition || diagnosis.cause !== last.cause))
        seen.push({ ...diagnosis, member, afterMs: Date.now() - beganAt });
    }
}

/** Any member may be slow without a cause, since it waits for the sick one. */
function isWrong({ condition, cause, member }: Sighting, sick: readonly Member[], sickness: Sickness): boolean {
  const { diagnosis = null, alsoRight = [] } = sick.includes(member) ? sickness : {};
  const right = ['serving', 'unknown', 'slow', 'catchingUp', diagnosis?.condition, ...alsoRight];
  return !right.includes(condition) || (cause !== undefined && cause !== diagnosis?.cause);
}

async function countRestartsByAgent({ address, status: before }: Member): Promise<number> {
  const { etcd } = await eventually('the status', () => statusOf(address));
  return Math.max(0, etcd.starts - etcd.crashes - (before ? before.etcd.starts - before.etcd.crashes : 0));
}

export async function expectSurvived(cluster: TestCluster, victim: Victim, sickness: Sickness): Promise<void> {
  const load = startLoad(await startApplication(cluster, goClient), 12.5);
  await eventually('the client serves', () => servesSince(load, 0));
  const members = leaderFirst(await settled(cluster, 3));
  const [leader, follower] = members;
  const sick = { 'a follower': [follower], 'the leader': [leader], 'all members': [...members] }[victim];
  const seen: Sighting[] = [];
  const watching = new AbortController();
  const ends = await Promise.all(sick.map(sickness.begin));
  const beganAt = Date.now();
  const watched = watchDiagnoses(members, seen, watching.signal);
  try {
    await sleep(watchedMs);
    const { diagnosis } = sickness;
    const isFound = ({ condition, cause }: Sighting) => condition === diagnosis.condition && cause === diagnosis.cause;
    if (!sickness.mayGoUnnoticed) await eventually('the diagnosis', async () => seen.some(isFound));
    if (victim !== 'all members')
      await eventually('the client serves during the fault', () => servesSince(load, beganAt));
    if (victim === 'the leader' && sickness.movesLeader)
      await eventually('another member leads', async () => {
        const leaderId = (await statusOf(follower.address))?.member?.leaderId;
        return leaderId != null && leaderId !== leader.status?.member?.id;
      });
    const spared = members.filter((member) => victim === 'all members' || !sick.includes(member));
    for (const member of spared) expect(await countRestartsByAgent(member)).toBe(0);
  } finally {
    const endedAt = Date.now();
    watching.abort();
    await watched;
    if (process.env.FIGURES)
      await printFigures(
        `${sickness.name}, ${victim}`,
        load,
        [beganAt, endedAt],
        seen.filter(({ member }) => sick.includes(member)),
      );
    await Promise.all(ends.map((end) => end()));
  }
  expect(seen.filter((one) => isWrong(one, sick, sickness)).map(({ member: _, ...said }) => said)).toEqual([]);
  const instancesOf = (some: readonly Member[]) => some.map(({ instanceId }) => instanceId).sort();
  expect(instancesOf(await settled(cluster, 3))).toEqual(instancesOf(members));
  expect((await load.stop()).lostWrites).toEqual([]);
}

async function printFigures(
  row: string,
  load: Load,
  [from, to]: readonly [number, number],
  seen: readonly Sighting[],
): Promise<void> {
  const writes = await load.writes(from, to);
  const failed = writes.filter(({ error }) => error !== null);
  const last = failed.at(-1);
  const until = last === undefined ? '' : `, the last was sent after ${last.sentAt - from} ms`;
  const said = seen.map(({ condition, cause = '', afterMs }) => `${afterMs} ms ${condition} ${cause}`.trim());
  process.stdout.write(`${row}: ${failed.length} of ${writes.length} writes failed${until}. ${said.join(', ')}\n`);
}
