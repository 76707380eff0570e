/** An operator who tries every way that `status` prints while the failures last, and takes one of them. */

import { setTimeout as sleep } from 'node:timers/promises';
import { formatFinding } from '#model/reports/findings.ts';
import { formatWays } from '#model/reports/wayOut.ts';
import { findProgrammingError } from '../../../../agent/host/errors.ts';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { findWaysOut } from '../../../../infra/cli/status/problems/haltedOperation.ts';
import { warningsOf } from '../../../../infra/cli/status/warnings/findWarnings.ts';
import { type AdvisedStart, listAdvisedStarts } from '../../../cluster/support/advisedStarts.ts';
import { listAwsCommands, readStatusHere, runAws } from '../../../cluster/support/console.ts';
import { stop } from '../../../cluster/support/executions.ts';
import { clearLock, lockOf } from '../../../cluster/support/record.ts';
import type { Random } from '../../machinery/random.ts';
import type { Scene } from '../schedules/scene.ts';
import { execute } from '../schedules/waits.ts';

export interface Findings {
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  /** The ways out, which `status` prints below the problems. */
  readonly ways: string;
  /** `scene.faults` before `status` began. While it stays, the advice is for the same world. */
  readonly world: number;
}

/** The command's own deadline for calls at home (infra/cli/shared/deadline.ts) needs Node's real HTTP. */
const patienceMs = 120_000;

export async function readFindings({ cluster, watch, faults }: Scene): Promise<Findings> {
  const interrupted = sleep(patienceMs, new Error('the operator interrupts it'));
  const facts = await Promise.race([readStatusHere(cluster).catch((error: Error) => error), interrupted]);
  // The command ends with this message if a service that it cannot do without fails.
  if (facts instanceof Error) {
    if (findProgrammingError(facts)) throw facts;
    watch.say('OPERATOR', `sees status fail: ${facts.message}`);
    return { problems: [facts.message], warnings: [], ways: '', world: faults };
  }
  const [problems = [], warnings = []] = [problemsOf(facts), warningsOf(facts)].map((found) =>
    found.map(formatFinding),
  );
  const ways = formatWays(findWaysOut(facts));
  watch.say('OPERATOR', `reads: ${problems.join(' | ') || 'no problems'}`, { warnings, ways });
  return { problems, warnings, ways, world: faults };
}

const isRefusal = (failure: string | null): boolean => /PreflightFailed|InvalidInput/.test(failure ?? '');
const describe = ({ machine, input }: AdvisedStart): string => `${machine} with ${JSON.stringify(input)}`;

/** Runs each advised execution as a dry run, and then takes one of the ways that are left. */
export async function followWays(scene: Scene, random: Random, findings: Findings): Promise<void> {
  const { world } = findings;
  const text = [...findings.problems, findings.ways].join('\n');
  const ways = listCommands(scene, text);
  for (const start of new Map(listAdvisedStarts(text).map((one) => [describe(one), one])).values()) {
    const failure = await execute(scene, start.machine, { ...start.input, dryRun: true });
    if (scene.faults !== world) return;
    if (failure === null) ways.push(() => startAsPlanned(scene, start, world));
    else if (start.input.giveUp && isRefusal(failure))
      scene.watch.violated(`status advises ${describe(start)}, whose dry run ends with ${failure}`);
  }
  if (ways.length === 0) return;
  scene.watch.count('advice followed');
  await random.pick(ways)();
}

/** Returns the advice that has no dry run. */
function listCommands({ cluster, watch }: Scene, text: string): (() => Promise<void>)[] {
  const [, execution] = /stop the execution ([\w:-]+)/.exec(text) ?? [];
  const advisesStop = execution !== undefined || /etcd-appliance [a-z ]+ --stop/.test(text);
  async function stopAdvised(): Promise<void> {
    const holder = execution ?? (await lockOf(cluster))?.holder;
    if (holder !== undefined) await stop(cluster, holder);
  }
  const changes = listAwsCommands(text).filter((command) => /^(ec2|autoscaling) (?!describe|get)/.test(command));
  const commands: readonly (readonly [what: string, run: () => Promise<unknown>])[] = [
    ...(advisesStop ? [['stops the execution', stopAdvised] as const] : []),
    ...(text.includes('etcd-appliance unlock') ? [['frees the lock', () => clearLock(cluster)] as const] : []),
    ...changes.map((command) => [`runs aws ${command}`, () => runAws(cluster, command)] as const),
  ];
  return commands.map(([what, run]) => async () => {
    watch.say('OPERATOR', what);
    // The service can be the one that fails.
    await run().catch((error: Error) => watch.say('OPERATOR', `sees ${error.message}`));
  });
}

async function startAsPlanned(scene: Scene, start: AdvisedStart, world: number): Promise<void> {
  const { machine, input } = start;
  if (machine === 'RecoverCluster') scene.mayRestart = true;
  const failure = await execute(scene, machine, { ...input, dryRun: false });
  if (scene.faults === world && isRefusal(failure))
    scene.watch.violated(`${describe(start)} passes as a dry run, and then ends with ${failure}`);
}
