/** Runs a rehearsal: RollingUpgrade under load. */
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type SFNClient, StartExecutionCommand } from '@aws-sdk/client-sfn';
import { followNested } from '../../cli/executions/nested.ts';
import type { Screen } from '../../cli/shared/screen.ts';
import type { HopProgress } from '../../cli/upgrade/progress.ts';
import { type Report, reportOf } from '../../cli/upgrade/report.ts';
import { watchUpgrade } from '../../cli/upgrade/watch.ts';
import { listLocalWays } from '../start/localWays.ts';
import { type ClientsOptions, type ClientsResult, deletesV2Keys, startClients } from './clients.ts';
import type { RehearsalCluster } from './cluster.ts';
import type { LoadState } from './load.ts';
import type { RehearseOptions } from './options.ts';

export interface Upgraded {
  /** Epoch milliseconds. */
  readonly startedAtMs: number;
  readonly report: Report;
  /** The ways out of a failure, as commands. */
  readonly wayLines?: readonly string[];
  readonly hops: readonly HopProgress[];
  readonly clients: ClientsResult;
  /** Total of RollingUpgrade and all its UpgradeHop executions. */
  readonly history: HistorySize;
  /** Load average of this machine over one minute. */
  readonly loadAverage: readonly [before: number, after: number];
}

export interface HistorySize {
  /** Entered states, which determine the price of Step Functions. */
  readonly transitions: number;
  readonly events: number;
}

/** The load runs for this long before and after the upgrade, so that the chart shows both edges. */
const edgeMs = 2_000;

/** Runs RollingUpgrade under load and returns the result, also after a failure. */
export async function upgradeUnderLoad(
  cluster: RehearsalCluster,
  options: ClientsOptions & Pick<RehearseOptions, 'strategy'>,
  screen: Screen,
): Promise<Upgraded> {
  const { states, outputs } = cluster;
  const clients = await startClients(cluster, options);
  const before = loadavg()[0] ?? 0;
  await sleep(edgeMs);
  const input = { to: options.to, strategy: options.strategy, ...(deletesV2Keys(options) && { v2Keys: 'delete' }) };
  const { executionArn: arn = '', startDate } = await states.send(
    new StartExecutionCommand({ stateMachineArn: outputs.RollingUpgradeArn, input: JSON.stringify(input) }),
  );
  const startedAtMs = startDate?.getTime() ?? Date.now();
  const withLoad: Screen = { ...screen, show: (status) => screen.show(`${status} · ${loadText(clients.state())}`) };
  const { progress, ended, tookMs } = await watchUpgrade(states, { arn, startedAtMs }, withLoad);
  await sleep(edgeMs);
  const result = await clients.stop();
  return {
    startedAtMs,
    report: reportOf(arn, progress, ended, tookMs),
    wayLines: listLocalWays(cluster.localAws, ended.ways, { name: 'upgrade', input }),
    hops: progress.hops,
    clients: result,
    history: await historySize(states, arn),
    loadAverage: [before, loadavg()[0] ?? 0],
  };
}

export function loadText({ offered, failed, longestGapMs }: LoadState): string {
  return `${offered} writes, ${failed} failed, longest gap ${Math.round(longestGapMs)} ms`;
}

async function historySize(states: SFNClient, arn: string): Promise<HistorySize> {
  let [transitions, events] = [0, 0];
  const count = ({ stateEnteredEventDetails }: { stateEnteredEventDetails?: unknown }) => {
    events++;
    if (stateEnteredEventDetails !== undefined) transitions++;
  };
  await followNested(states, arn, count, async () => {});
  return { transitions, events };
}
