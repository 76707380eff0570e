/** `etcd-appliance upgrade`: upgrades a cluster, and shows the progress by hop and member. */

import { readItem } from '../../../tasks/aws/record.ts';
import { isIdle } from '../../../tasks/upgrade/decide/direction.ts';
import type { UpgradePlan } from '../../../tasks/upgrade/tasks.ts';
import { readWaitOf } from '../executions/waitLines.ts';
import { execute, watching } from '../operations/execute.ts';
import { failureOutcome } from '../operations/failure.ts';
import { effectOf, lacksConsent, type Request, requestOf, typedFor, usageOf } from '../operations/request.ts';
import type { Input } from '../operations/table.ts';
import { readWayLines } from '../operations/waysOut.ts';
import { canAsk, confirm } from '../shared/confirm.ts';
import { outcomeText, planText } from '../shared/form.ts';
import { type Invocation, jsonText, print, printing } from '../shared/invocation.ts';
import { type Outputs, useForTasks, withCluster } from '../shared/outputs.ts';
import { screenOn } from '../shared/screen.ts';
import { isForPerson, printOutcome } from '../shared/terminal.ts';
import { reportOf } from './report.ts';
import { reportText } from './reportText.ts';
import { idleOutcome, needsConsent, upgradeOutcome, upgradePlan } from './view.ts';
import { watchUpgrade } from './watch.ts';

export function parse(args: readonly string[]): Invocation {
  const request = requestOf('upgrade', args);
  if (request === null) return printing(usageOf('upgrade'));
  const { machine, input, of } = request;
  return { machine, input, run: () => withCluster(of, (outputs) => upgrade(request, outputs)) };
}

async function upgrade(request: Request, outputs: Outputs): Promise<number> {
  const { json } = request;
  const typed = typedFor(request);
  useForTasks(outputs);
  const input = await withRecordedStrategy(request.input);
  const answer = mayAsk(request) ? await ask(request, input, outputs) : 'notAsked';
  if (typeof answer === 'number') return answer;
  const screen = screenOn(json ? process.stderr : process.stdout);
  function planOnTerminal(plan: UpgradePlan): string | null {
    if (answer === 'agreed' || isIdle(plan)) return null;
    const text = planText(upgradePlan(plan, input, typed));
    // The result of a dry run follows at once, with its own empty line.
    return input.dryRun === true ? text.trimEnd() : text;
  }
  const report = await watching(request, outputs, screen, async (states, shown) => {
    const readWait = () => readWaitOf(shown.arn, outputs);
    const { progress, ended, tookMs } = await watchUpgrade(
      states,
      shown,
      screen,
      planOnTerminal,
      () => readItem('backup'),
      readWait,
    );
    return reportOf(shown.arn, progress, ended, tookMs);
  });
  const exitCode = report.failure === null ? 0 : 1;
  if (json) return print(jsonText(report), exitCode);
  const isHeld = report.outcome === 'halted' || report.outcome === 'paused';
  const ways = isHeld ? await readWayLines({ execution: report.execution, outputs }, typed) : [];
  return printOutcome(`\n${reportText(report, ways)}`, upgradeOutcome(report, typed, ways, request.input), exitCode);
}

/** A resumption continues with the strategy of the halted upgrade, whatever its input says. */
async function withRecordedStrategy(input: Input): Promise<Input> {
  if (input.action !== 'resume') return input;
  const recorded = await readItem('upgrade').catch(() => null);
  return { ...input, strategy: recorded?.strategy };
}

function mayAsk(request: Request): boolean {
  return canAsk() && lacksConsent(request, request.input) && request.input.action !== 'abandon';
}

/**
 * Makes a dry run, and asks if its plan destroys something. Returns the exit code if a person has the result already.
 * @param input as withRecordedStrategy
 * @throws Fault `InvalidInput` without consent
 */
async function ask(request: Request, input: Input, outputs: Outputs): Promise<'agreed' | 'notAsked' | number> {
  const { json } = request;
  const typed = typedFor(request);
  const planned = await execute({ ...request, input: { ...request.input, dryRun: true } }, outputs);
  if (planned.status === 'SUCCEEDED') {
    const plan = planned.output as UpgradePlan;
    if (!needsConsent(plan, input)) return 'notAsked';
    if (isForPerson(json) && isIdle(plan)) return print(outcomeText(idleOutcome(plan)));
    await confirm(planText(upgradePlan(plan, input, typed)));
  } else {
    if (isForPerson(json)) return print(outcomeText(failureOutcome(request, planned, 'refused')), 1);
    // A pipe gets the report of the upgrade itself, also if that is refused. Without a plan, only the input is known.
    const effect = effectOf(request, input) || (input.to === undefined && 'This can terminate instances.');
    if (effect === false) return 'notAsked';
    await confirm(`The dry run has failed: ${planned.cause}\n${effect}`);
  }
  return 'agreed';
}
