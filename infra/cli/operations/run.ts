/** Asks, starts a state machine, and shows its progress and its result. */
import { DescribeExecutionCommand, SFNClient } from '@aws-sdk/client-sfn';
import { fallBackTo } from '../../../agent/host/errors.ts';
import { readItem } from '../../../tasks/aws/record.ts';
import { isRelativeTime } from '../../../tasks/input/timeReaders.ts';
import type { RecoveryPlan } from '../../../tasks/recovery/tasks.ts';
import { stateNames } from '../../../workflows/states/stateNames.ts';
import { historyOf } from '../executions/follow.ts';
import { canAsk, confirm, requireTerminal } from '../shared/confirm.ts';
import {
  dryRunResult,
  type Outcome,
  outcomeText,
  type Plan,
  paragraphs,
  planLines,
  planText,
  wrapped,
} from '../shared/form.ts';
import { jsonText, print, say } from '../shared/invocation.ts';
import { refusal } from '../shared/options.ts';
import { type Outputs, output, useForTasks } from '../shared/outputs.ts';
import { isForPerson } from '../shared/terminal.ts';
import { inCommandWords, planInCommandWords } from './advice.ts';
import { execute, type Result } from './execute.ts';
import { failureOutcome, isRefused } from './failure.ts';
import { missedBy } from './missed.ts';
import { effectOf, lacksConsent, type Request, refuseByOptions, typedFor } from './request.ts';
import { uploadSnapshot } from './snapshotFile.ts';
import { type Input, isLocalFile, type Operation, operations } from './table.ts';
import { resultText } from './text.ts';
import { viewOf } from './views/index.ts';
import type { Context } from './views/view.ts';
import { readWayLines } from './waysOut.ts';

/** Returns the exit code. */
export async function operate(request: Request, outputs: Outputs): Promise<number> {
  const { name, machine, json, typed } = request;
  const { implied }: Operation = operations[name];
  useForTasks(outputs);
  await checkAgainstSettings(request);
  const given = request.repeats ? { ...(await haltedInput(request)), ...request.input } : request.input;
  // RecoverCluster refuses a time such as "10m ago" while a recovery has halted, so it needs the time as typed.
  const relative = machine === 'RecoverCluster' && isRelativeTime(typed.to) && { to: typed.to };
  let input: Input = { ...implied?.(given, output(outputs, 'ClusterName')), ...given, ...relative };
  const asks = effectOf(request, input) !== false;
  if (asks) requireTerminal();
  if (isLocalFile(typed.snapshot))
    input = { ...input, snapshot: await uploadSnapshot(typed.snapshot, output(outputs, 'BucketName')) };
  const { destroysOnResuming } = viewOf(name);
  // Scripts resume without --yes, so only a person is asked.
  const mayAsk = destroysOnResuming && input.action === 'resume' && lacksConsent(request, input) && canAsk();
  if (asks || mayAsk) {
    const dryRun = { ...request, input: { ...input, dryRun: true } };
    const planned = await execute(dryRun, outputs);
    if (planned.status !== 'SUCCEEDED') return showFailure(dryRun, planned, outputs);
    const { idle, plan } = describeDryRun({ ...request, input }, planned);
    if (idle !== null && isForPerson(json)) return print(outcomeText(idle));
    if (asks || destroysOnResuming?.(planned.output)) await confirm(planText(plan));
    if (relative) input = { ...input, to: (planned.output as RecoveryPlan).to };
  }
  const result = await execute({ ...request, input }, outputs);
  return (result.status === 'SUCCEEDED' ? showSuccess : showFailure)({ ...request, input }, result, outputs);
}

/** If the settings cannot be read, the state machine makes the same check. */
async function checkAgainstSettings(request: Request): Promise<void> {
  const { checkForCluster }: Operation = operations[request.name];
  if (checkForCluster === undefined || request.watch !== null) return;
  const settings = await readItem('settings').catch(fallBackTo(null));
  if (settings !== null) refuseByOptions(request, () => checkForCluster(request.input, settings));
}

function contextOf(request: Request, { cluster }: Result): Context {
  return { cluster, input: request.input, typed: typedFor(request) };
}

function describeDryRun(request: Request, planned: Result) {
  const { plan, idle } = viewOf(request.name);
  if (plan === undefined) throw new Error(`${request.machine} has no dry run`);
  const context = contextOf(request, planned);
  // Every plan can have warnings (tasks/steps/warnOfClients.ts). A view only sets them to add its own.
  const { warnings } = planned.output as Pick<Plan, 'warnings'>;
  return {
    idle: idle?.(planned.output, context) ?? null,
    plan: planInCommandWords({ warnings, ...plan(planned.output, context) }, request.name, context.typed),
  };
}

async function showSuccess(request: Request, result: Result): Promise<number> {
  const { name, input, json } = request;
  const undone = missedBy(name, { input, output: result.output as Input, outcome: result.outcome });
  if (isForPerson(json)) {
    const { details = [], result: line } = await outcomeOf(request, result);
    const advice = undone ? wrapped('', inCommandWords(undone, name, typedFor(request))) : [];
    print(outcomeText({ details: paragraphs(details, advice), result: line }));
  } else {
    print(json ? jsonText(result) : resultText(name, result));
    const explanation = viewOf(name).explain?.(result.output);
    if (explanation) say(explanation);
    if (undone) say(undone);
  }
  return undone ? 1 : 0;
}

async function outcomeOf(request: Request, result: Result): Promise<Outcome> {
  if (result.outcome === stateNames.nothingChanged) {
    const { idle, plan } = describeDryRun(request, result);
    return idle ?? { details: planLines(plan), result: dryRunResult };
  }
  const events = await historyOf(new SFNClient({}), result.execution);
  const context = { ...contextOf(request, result), lastState: result.outcome, events };
  return viewOf(request.name).outcome(result.output, context);
}

async function showFailure(request: Request, result: Result, outputs: Outputs): Promise<number> {
  const { name, input, json } = request;
  const typed = typedFor(request);
  // The result is more important than the advice on the lock.
  const isHalted = input.dryRun !== true && (await readItem('lock').catch(() => null))?.holder === result.execution;
  const ways = isHalted ? await readWayLines({ execution: result.execution, outputs }, typed) : [];
  if (isForPerson(json)) {
    const kind = isHalted ? 'halted' : input.dryRun === true || isRefused(result) ? 'refused' : 'failed';
    return print(outcomeText(failureOutcome(request, result, kind, ways)), 1);
  }
  print(json ? jsonText(result) : resultText(name, result));
  if (isHalted) say(['The lock stays held. To continue, run one of', ...ways].join('\n'));
  return 1;
}

/** @throws Fault `InvalidInput` if no execution of this machine holds the lock */
async function haltedInput({ machine }: Request): Promise<Input> {
  const { holder: executionArn, purpose } = (await readItem('lock')) ?? {};
  if (executionArn === undefined || purpose !== machine)
    throw refusal(`--resume: no execution of ${machine} holds the lock. Run the command with its first options again`);
  const { input = '{}' } = await new SFNClient({}).send(new DescribeExecutionCommand({ executionArn }));
  return JSON.parse(input) as Input;
}
