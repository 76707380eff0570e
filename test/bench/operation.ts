/** Runs an operation of a whole cluster under load, as an operator starts it. */
import { parseSettings } from '../../infra/cdk/settings/settings.ts';
import { readFolder } from '../../infra/local/rehearse/kv.ts';
import { type LoadResult, loadFolder, startLoad } from '../../infra/local/rehearse/load.ts';
import { openTestCluster, type TestCluster, type TestClusterOptions } from '../cluster/support/cluster.ts';
import { followDns } from '../cluster/support/dns.ts';
import { formatSpread, sum } from './median.ts';

/** Test clusters and rehearsals have a shorter one, which shortens each drain. */
export const defaultTtlSeconds: number = parseSettings({}).recordTtlSeconds;

export interface Comparison {
  readonly rounds: number;
  /** Whether bare etcd and the predecessor are measured too. */
  readonly hasBaselines: boolean;
}

export interface OperationResult extends LoadResult {
  readonly seconds: number;
  /** Acknowledged writes that are missing at the end. */
  readonly lost: number;
}

export interface ProcedureResult extends OperationResult {
  /** Time with fewer members than the cluster should have. */
  readonly belowSeconds: number;
}

export async function operateUnderLoad(
  options: Pick<TestClusterOptions, 'members' | 'etcd' | 'roundTripMs'>,
  everyMs: number,
  start: (cluster: TestCluster) => Promise<string>,
): Promise<OperationResult> {
  const { etcd } = options;
  await using cluster = await openTestCluster({
    ...options,
    tls: true,
    settings: { recordTtlSeconds: defaultTtlSeconds },
  });
  const { identity } = cluster;
  const of = (addresses: readonly string[]) => ({ addresses, version: etcd, ...(identity && { identity }) });
  let load: Awaited<ReturnType<typeof startLoad>> | undefined;
  await cluster.ended(cluster.firstExecution);
  const followed = await followDns(cluster, (addresses) => void load?.aim(of(addresses)), defaultTtlSeconds);
  load = await startLoad({ target: of(followed.addresses()), everyMs });
  const began = performance.now();
  const end = await cluster.ended(await start(cluster));
  const seconds = (performance.now() - began) / 1000;
  if (end.status !== 'SUCCEEDED') throw new Error(`the operation ${end.status}: ${end.error}: ${end.cause}`);
  const result = await load.stop();
  followed.stop();
  const [first] = await cluster.localAws.instances();
  return { ...result, seconds, lost: await lostAt(first?.address ?? '', etcd, result.acknowledged) };
}

/** Returns how many acknowledged keys are missing. */
export async function lostAt(address: string, clientVersion: string, acknowledged: readonly string[]): Promise<number> {
  const there = await readFolder(address, clientVersion, loadFolder);
  return acknowledged.filter((key) => there.get(key) !== key).length;
}

export const resultColumns = ['failed / offered', 'longest gap (ms)', 'lost', 'seconds'];

export function printResult(cells: readonly (string | number)[], result: OperationResult): void {
  const { failed, offered, longestGapMs, lost, seconds } = result;
  const figures = [`${failed} / ${offered}`, longestGapMs.toFixed(0), lost, seconds.toFixed(1)];
  printRow([...cells, ...figures]);
}

/** Prints a row for each procedure that has run: the writes of all its rounds, and the median and range of its times. */
export function printTotals(roundsByProcedure: Readonly<Record<string, readonly OperationResult[]>>): void {
  printHeader(['all rounds: sum, or median (range)', ...resultColumns]);
  for (const [procedure, rounds] of Object.entries(roundsByProcedure)) {
    if (rounds.length === 0) continue;
    const list = (figure: 'failed' | 'offered' | 'longestGapMs' | 'lost' | 'seconds') =>
      rounds.map((round) => round[figure]);
    printRow([
      procedure,
      `${sum(list('failed'))} / ${sum(list('offered'))}`,
      formatSpread(list('longestGapMs'), 0),
      sum(list('lost')),
      formatSpread(list('seconds'), 1),
    ]);
  }
}

export function printRow(cells: readonly (string | number)[]): void {
  process.stdout.write(`| ${cells.join(' | ')} |\n`);
}

export function printHeader(columns: readonly string[]): void {
  process.stdout.write(`\n| ${columns.join(' | ')} |\n|${'---|'.repeat(columns.length)}\n`);
}
