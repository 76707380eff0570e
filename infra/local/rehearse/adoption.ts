/** Rehearses AdoptCluster under load, and computes its figures. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DescribeExecutionCommand, StartExecutionCommand } from '@aws-sdk/client-sfn';
import type { WayOut } from '#model/reports/wayOut.ts';
import type { AdoptionPlan, AdoptionReport } from '../../../tasks/adoption/tasks.ts';
import { stateNames } from '../../../workflows/states/stateNames.ts';
import { followExecution, historyOf } from '../../cli/executions/follow.ts';
import type { Screen } from '../../cli/shared/screen.ts';
import { durationText, table } from '../../cli/shared/text.ts';
import { listLocalWays } from '../start/localWays.ts';
import type { ClientsResult } from './clients.ts';
import type { RehearsalCluster } from './cluster.ts';
import { figuresOf, type Stretch, type StretchFigures, wholeLoad } from './figures.ts';
import { startOldClients } from './oldClients.ts';
import type { RehearseOptions } from './options.ts';
import { loadText } from './rehearsal.ts';
import { whyWritesFail } from './summary.ts';
import type { Findings } from './summaryText.ts';

export interface Adopted {
  readonly succeeded: boolean;
  readonly headline: string;
  /** The ways out of a failure, as commands. */
  readonly wayLines?: readonly string[];
  readonly plan: AdoptionPlan | null;
  readonly clients: ClientsResult;
  readonly tookMs: number;
  readonly whole: StretchFigures;
  /** The states that took at least a second, with their times since the start of the load. */
  readonly steps: readonly (Stretch & StretchFigures & { readonly state: string })[];
}

/** The load runs for this long before and after the adoption, so that the chart shows both edges. */
const edgeMs = 3_000;
const pollMs = 500;
/** The clients of a rehearsal write all the time, so a short observation finds them. */
const observeSeconds = 5;

/** Runs AdoptCluster under load and returns the result, also after a failure. */
export async function adoptUnderLoad(
  { localAws, states, outputs }: Pick<RehearsalCluster, 'localAws' | 'states' | 'outputs'>,
  { from, members, everyMs }: Pick<RehearseOptions, 'from' | 'members' | 'everyMs'>,
  screen: Pick<Screen, 'say' | 'show'>,
): Promise<Adopted> {
  const running = await startOldClients(localAws, from, everyMs);
  await sleep(edgeMs);
  const input = { confirm: outputs.ClusterName, observeSeconds };
  const start = new StartExecutionCommand({ stateMachineArn: outputs.AdoptClusterArn, input: JSON.stringify(input) });
  const { executionArn = '' } = await states.send(start);
  const showLoad = () => sleep(pollMs).then(() => screen.show(loadText(running.state())));
  const ended = await followExecution(states, executionArn, (line) => screen.say(`         ${line}`), showLoad);
  await sleep(edgeMs);
  const clients = await running.stop();

  const entered = (await historyOf(states, executionArn)).flatMap(({ stateEnteredEventDetails: details, timestamp }) =>
    details
      ? { state: details.name ?? '', input: details.input, atMs: Number(timestamp) - clients.record.beganAtMs }
      : [],
  );
  const whole = { fromMs: entered[0]?.atMs ?? 0, untilMs: entered.at(-1)?.atMs ?? 0 };
  const steps = entered
    .map(({ state, atMs }, index) => ({ state, fromMs: atMs, untilMs: entered[index + 1]?.atMs ?? atMs }))
    .filter(({ fromMs, untilMs }) => untilMs - fromMs >= 1_000)
    .map((step) => ({ ...step, ...figuresOf(clients.record, step) }));
  const { output = '{}' } = await states.send(new DescribeExecutionCommand({ executionArn }));
  const { declined, ways = ended.ways } = JSON.parse(output) as Partial<AdoptionReport & { ways: readonly WayOut[] }>;
  const end = ended.text ?? ended.cause ?? declined ?? entered.at(-1)?.state ?? '';
  const problem = end === stateNames.clusterAdopted ? whyWritesFail(clients) : end;
  const tookMs = whole.untilMs - whole.fromMs;
  const what = `${members} members of etcd ${from}`;
  return {
    succeeded: problem === null,
    headline:
      problem === null ? `Adopted ${what} in ${durationText(tookMs)}` : `The adoption of ${what} failed: ${problem}`,
    wayLines: problem === null ? [] : listLocalWays(localAws, ways, { name: 'adopt', input }),
    plan: JSON.parse(entered.find(({ state }) => state === stateNames.dryRunChoice)?.input ?? '{}').plan ?? null,
    clients,
    tookMs,
    steps,
    // The election after the last removal can outlast the execution.
    whole: figuresOf(clients.record, wholeLoad),
  };
}

export function adoptionFindings({ headline, whole, clients, steps }: Adopted): Findings {
  const rows = steps.map(({ state, failed, longestGapMs, fromMs, untilMs }) => [
    state,
    String(failed),
    `${Math.round(longestGapMs)} ms`,
    durationText(untilMs - fromMs),
  ]);
  const lost = `${clients.lost?.length ?? 'an unknown number'} of ${clients.acknowledged.length} acknowledged writes lost`;
  const stepTable = table([['Step', 'failed', 'longest gap', 'time'], ...rows]);
  return { headline, figures: [`${loadText(whole)}, ${lost}`, ...stepTable] };
}
