/** The flow of every operation: a dry run, the question below its plan, the execution, and its result. */
import type { WayOut } from '#model/reports/wayOut.ts';
import { readStart } from '../../../tasks/aws/executions.ts';
import { readItem } from '../../../tasks/aws/record.ts';
import { machineInputs } from '../../../tasks/inputs.ts';
import { arnOf } from '../executions/start.ts';
import { confirm } from '../shared/confirm.ts';
import { type Advice, type Outcome, outcomeText, type Plan, paragraphs, planText } from '../shared/form.ts';
import { jsonText, print, say } from '../shared/invocation.ts';
import { refusal } from '../shared/options.ts';
import { type Outputs, output } from '../shared/outputs.ts';
import { isForPerson } from '../shared/terminal.ts';
import { listWayLines } from './advice.ts';
import { execute, type Result } from './execute.ts';
import { failureOutcome } from './failure.ts';
import { type Request, typedFor } from './request.ts';
import { type Input, type Operation, operations } from './table.ts';

export interface Ending<Json = unknown> {
  /** What `--json` prints. Null: the command has printed it. */
  readonly json: Json;
  readonly outcome: Outcome;
  /** They stand directly above the result. */
  readonly ways?: readonly WayOut[] | undefined;
  /** Whether the command has done what the operator asked. */
  readonly isDone: boolean;
}

/** What differs between the operations. */
export interface Flow<Json = unknown> {
  /** The input of a dry run that comes first, or false. */
  readonly planned: Input | false;
  /** Returns whether the output of that dry run needs the question. Absent: always. */
  needsConsent?(planned: unknown): boolean;
  /** Returns an outcome if the plan has no work. */
  describe(planned: Result): Plan | Outcome | Promise<Plan>;
  /** Returns what `--json` prints if the dry run has failed. Absent: its result. */
  toJson?(planned: Result): unknown;
  /** @param agreed the dry run whose plan the operator has accepted */
  run(agreed: Result | null): Promise<Ending<Json>>;
}

/** The request has the whole input: also the implied fields, and those of a watched or a halted execution. */
export type CreateFlow = (request: Request, outputs: Outputs) => Flow | Promise<Flow>;

/** Returns the exit code. */
export async function runFlow(typed: Request, outputs: Outputs, createFlow: CreateFlow): Promise<number> {
  const request = { ...typed, input: await readWholeInput(typed, outputs) };
  const { json, outcome, ways = [], isDone } = await follow(await createFlow(request, outputs), request, outputs);
  if (request.json && json !== null) print(jsonText(json));
  const details = paragraphs(outcome.details ?? [], listWayLines(ways, typedFor(request), request));
  show(request, outcomeText({ ...outcome, details }));
  return isDone ? 0 : 1;
}

async function follow(flow: Flow, request: Request, outputs: Outputs): Promise<Ending> {
  if (flow.planned === false) return flow.run(null);
  const planned = await execute({ ...request, input: { ...flow.planned, dryRun: true } }, outputs);
  if (planned.status !== 'SUCCEEDED') {
    const outcome = failureOutcome(request, planned, 'refused');
    return { json: flow.toJson?.(planned) ?? planned, outcome, isDone: false };
  }
  if (flow.needsConsent?.(planned.output) === false) return flow.run(null);
  const plan = await flow.describe(planned);
  // A program expects the result of the operation itself.
  if ('result' in plan && !request.json) return { json: null, outcome: plan, ways: waysIn(planned), isDone: true };
  await confirm('result' in plan ? outcomeText(plan) : formatPlan(request, plan));
  return flow.run(planned);
}

export const waysIn = ({ output }: Result) => (output as Advice).ways;

export function formatPlan(request: Request, plan: Plan): string {
  return planText(plan, listWayLines(plan.ways ?? [], typedFor(request), request));
}

/** Prints a plan or a result. It goes to standard error if standard output is for JSON, or for restored keys. */
export function show({ name, json }: Request, text: string): void {
  if (json || (name === 'restore' && !isForPerson())) say(text.trimEnd());
  else print(text);
}

async function readWholeInput(request: Request, outputs: Outputs): Promise<Input> {
  if (request.watch !== null) return readWatchedInput(request.watch, request, outputs);
  const { implied }: Operation = operations[request.name];
  const given = { ...(request.repeats && (await readHaltedInput(request))), ...request.input };
  return { ...implied?.(given, output(outputs, 'ClusterName')), ...given };
}

/** Returns no field if the input is invalid or cannot be read. The attempt to watch the execution then reports why. */
async function readWatchedInput(watch: string, { machine }: Request, outputs: Outputs): Promise<Input> {
  const machineArn = outputs[`${machine}Arn`];
  if (machineArn === undefined) return {};
  return readStart(arnOf(watch, machineArn))
    .then(({ input, atMs }) => machineInputs[machine].normalize(input, atMs))
    .catch(() => ({}));
}

/** @throws Fault `InvalidInput` if no execution of this machine holds the lock */
async function readHaltedInput({ machine }: Request): Promise<Input> {
  const { holder, purpose } = (await readItem('lock')) ?? {};
  if (holder === undefined || purpose !== machine)
    throw refusal(`--resume: no execution of ${machine} holds the lock. Run the command with its first options again`);
  return (await readStart(holder)).input as Input;
}
