/** A cluster in several regions: the duration of a write, and what clients notice of a region change or a region's loss. */
import { setTimeout as sleep } from 'node:timers/promises';
import { callEtcd } from '../../agent/clients/etcd/etcdCall.ts';
import { write } from '../../infra/local/rehearse/kv.ts';
import { loadFolder, startLoad } from '../../infra/local/rehearse/load.ts';
import {
  createdCluster,
  openTestCluster,
  type TestCluster,
  threeTestRegions,
  within,
} from '../cluster/support/cluster.ts';
import { eventuallyLedFromHome, membersByRegion, spread, startRegionChange } from '../cluster/support/regionMembers.ts';
import { loseRegion } from '../cluster/support/regionOutages.ts';
import { formatSpread, median } from './median.ts';
import {
  type Comparison,
  lostAt,
  type OperationResult,
  operateUnderLoad,
  printHeader,
  printResult,
  printRow,
  printTotals,
  resultColumns,
} from './operation.ts';
import { countReplacementsOfMove, limitToPredecessor, oldWaitsSeconds, runOldProcedure } from './predecessor.ts';
import { withoutAgents } from './scheduling.ts';

const usualWrites = 40;
const everyMs = 10;

/**
 * Writes of a client next to each kind of member. The minimum is one round trip at the leader, and two through a remote
 * follower.
 */
export async function reportLatency(etcd: string, roundTripsMs: readonly number[]): Promise<void> {
  process.stdout.write(
    '\n| round trip (ms) | at the leader (ms) | at a follower in the home region (ms) | at a member of the second region (ms) |\n|---|---|---|---|\n',
  );
  for (const roundTripMs of roundTripsMs) {
    await using cluster = await openTestCluster({ members: [3, 2], etcd, tls: true, roundTripMs });
    await cluster.ended(cluster.firstExecution);
    await eventuallyLedFromHome(cluster);
    const [home = [], away = []] = await membersByRegion(cluster);
    const leader = home.find(({ member }) => member?.isLeader);
    const follower = home.find(({ member }) => !member?.isLeader);
    const times = [];
    for (const one of [leader, follower, away[0]]) times.push(await writesAt(one?.address ?? '', etcd));
    process.stdout.write(`| ${roundTripMs} | ${times.map((ms) => ms.toFixed(1)).join(' | ')} |\n`);
  }
}

/** Median of sequential writes by a client in the member's region. */
async function writesAt(address: string, etcd: string, writes = usualWrites): Promise<number> {
  const times = [];
  for (let count = 0; count < writes; count++) {
    const began = performance.now();
    await write(address, etcd, `latency-${count}`, 'x');
    times.push(performance.now() - began);
  }
  return median(times);
}

/**
 * Moves one of five members to the second region: by MultiregionMigration, and by the predecessor's manual procedure.
 */
export async function reportRegionChange(
  { rounds, hasBaselines }: Comparison,
  etcd: string,
  roundTripMs: number,
): Promise<void> {
  printHeader(['etcd', 'round trip (ms)', 'procedure', ...resultColumns]);
  const members = 5;
  const replacements = countReplacementsOfMove(members);
  const oldName = `old, waits left out (+ ${replacements * oldWaitsSeconds} s)`;
  const ourRounds: OperationResult[] = [];
  const oldRounds: OperationResult[] = [];
  for (let round = 0; round < rounds; round++) {
    const ours = await operateUnderLoad({ members: [members, 0], etcd, roundTripMs }, everyMs, (cluster) =>
      startRegionChange(cluster, spread(members - 1, 1)),
    );
    printResult([etcd, roundTripMs, 'MultiregionMigration'], ours);
    ourRounds.push(ours);
    if (!hasBaselines) continue;
    const from = limitToPredecessor(etcd);
    // The model of the predecessor has one region, which favours it.
    const old = await runOldProcedure({ from, members, replacements, everyMs });
    printResult([from, 0, oldName], old);
    oldRounds.push(old);
  }
  printTotals({ MultiregionMigration: ourRounds, [oldName]: oldRounds });
}

/** Measures 1 + 1 + 1, and the migration to it from 2 + 1. */
export async function reportThreeRegions(rounds: number, etcd: string, roundTripMs: number): Promise<void> {
  const results: Record<string, OperationResult[]> = {};
  const note = (what: string, result: OperationResult): void => {
    printResult([what], result);
    results[what] = [...(results[what] ?? []), result];
  };
  // After a few moves of the leadership, the agents wait for a while before they bring it home again. So each round has
  // a new cluster, which loses its home last.
  for (let round = 0; round < rounds; round++) {
    await using cluster = await createdCluster({ members: [1, 1, 1], etcd, tls: true, roundTripMs });
    if (round === 0) {
      await reportCostOfAgents(cluster, rounds, etcd);
      printHeader(['1 + 1 + 1', ...resultColumns]);
    }
    for (const region of threeTestRegions.toReversed())
      note(`loss of ${region}`, await measureLoss(cluster, region, etcd));
  }
  const input = { ...spread(1, 1), addRegion: threeTestRegions[2] };
  const start = (fromTwo: TestCluster) => startRegionChange(fromTwo, input);
  for (let round = 0; round < rounds; round++)
    note('migration from 2 + 1', await operateUnderLoad({ members: [2, 1, 0], etcd, roundTripMs }, everyMs, start));
  printTotals(results);
}

/** Returns the address of the member in each region, once all are healthy and the first one leads. */
async function awaitOneInEachRegion(cluster: TestCluster): Promise<readonly string[]> {
  const members = await within(60_000, 'three healthy members', async () => {
    const healthy = (await membersByRegion(cluster)).flat();
    return healthy.length === 3 && healthy;
  });
  await eventuallyLedFromHome(cluster);
  return members.map(({ address }) => address);
}

/** With a round trip of 25 ms, these take 5 s, in which each agent checks its member and the leader's archives. */
const comparedWrites = 200;

/** The rounds alternate, so that other load on the machine affects both sides. */
async function reportCostOfAgents(cluster: TestCluster, rounds: number, etcd: string): Promise<void> {
  const pairs: { readonly ours: number; readonly bare: number }[] = [];
  for (let round = 0; round < rounds; round++) {
    const [leader = ''] = await awaitOneInEachRegion(cluster);
    const measure = () => writesAt(leader, etcd, comparedWrites);
    pairs.push({ ours: await measure(), bare: await withoutAgents(cluster, measure) });
  }
  const [ours, bare] = [pairs.map((pair) => pair.ours), pairs.map((pair) => pair.bare)];
  printHeader(['median write at the leader (ms)', 'with the agents stopped (ms)', 'ratio (goal: at most 1.1)']);
  printRow([formatSpread(ours, 1), formatSpread(bare, 1), (median(ours) / median(bare)).toFixed(2)]);
}

/** Longer than the ten election timeouts of the guarantee, so that a broken one shows. */
const lossSeconds = 15;

/** The client writes to the two surviving members. Its longest gap is the pause. */
async function measureLoss(cluster: TestCluster, region: string, etcd: string): Promise<OperationResult> {
  const addresses = (await awaitOneInEachRegion(cluster)).filter((_, index) => threeTestRegions[index] !== region);
  const [address = ''] = addresses;
  // Each load writes the same keys, so those of an earlier one would hide a lost write.
  const body = { key: btoa(`${loadFolder}/`), range_end: btoa(`${loadFolder}0`) };
  await callEtcd({ address, version: etcd, timeoutMs: 10_000, path: '/kv/deleterange', body });
  const { identity } = cluster;
  const load = await startLoad({ target: { addresses, version: etcd, ...(identity && { identity }) }, everyMs });
  const bringBack = await loseRegion(cluster, region);
  try {
    await sleep(lossSeconds * 1_000);
    const result = await load.stop();
    return { ...result, seconds: lossSeconds, lost: await lostAt(address, etcd, result.acknowledged) };
  } finally {
    await bringBack();
  }
}
