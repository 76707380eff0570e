/** Validates the form, in the browser before it is sent and again on the server. */

import type { MachineInput } from '../../../tasks/input/machineInput.ts';
import { internalMachines, machineInputs } from '../../../tasks/inputs.ts';

export type Validated<Value> =
  | { readonly ok: true; readonly value: Value }
  | { readonly ok: false; readonly field: string; readonly message: string };

export interface StartRequest {
  readonly stateMachineArn: string;
  /** JSON text of an object. */
  readonly input: string;
  /** Execution name. If it is absent, Step Functions generates one. */
  readonly name?: string;
}

/**
 * Characters that StartExecution rejects in a name:
 * https://docs.aws.amazon.com/step-functions/latest/apireference/API_StartExecution.html
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: AWS refuses them
const refusedInNames = /[\s<>{}[\]?*"#%\\^|~`$&,;:/\u0000-\u001f\u007f-\u009f]/;
/** Step Functions' limit on an execution's input, in bytes of UTF-8. */
export const inputLimit = 262_144;

/** Validates a whole form. The `field` of an error is `stateMachineArn`, `name`, `input` or `input.FIELD`. */
export function validateStart(request: Readonly<Record<string, unknown>>): Validated<StartRequest> {
  const unknown = Object.keys(request).find((key) => !['stateMachineArn', 'input', 'name'].includes(key));
  if (unknown !== undefined)
    return refuse(unknown, `unknown field; the allowed fields are stateMachineArn, input and name`);
  const { stateMachineArn, input, name } = request;
  if (
    typeof stateMachineArn !== 'string' ||
    !/^arn:[^:]+:states:[^:]+:\d{12}:stateMachine:\S+$/.test(stateMachineArn)
  ) {
    return refuse('stateMachineArn', 'must be the ARN of a state machine');
  }
  if (typeof input !== 'string') return refuse('input', 'must be a string that contains the input as JSON');
  const machine = machineName(stateMachineArn);
  const starter = startedBy(machine);
  if (starter !== null)
    return refuse('stateMachineArn', `${machine} is started by ${starter}; start ${starter} instead`);
  const checked = validateInput(machine, input);
  if (!checked.ok) return checked;
  if (name === undefined || name === '') return { ok: true, value: { stateMachineArn, input } };
  const named = validateName(name);
  return named.ok ? { ok: true, value: { stateMachineArn, input, name: named.value } } : named;
}

/** Validates an execution name: 1 to 80 characters without those that AWS rejects. */
export function validateName(name: unknown): Validated<string> {
  if (typeof name !== 'string') return refuse('name', 'must be a string');
  if (name.length < 1 || name.length > 80)
    return refuse('name', `must have 1 to 80 characters; this name has ${name.length}`);
  const bad = refusedInNames.exec(name);
  if (bad)
    return refuse('name', `must not contain ${JSON.stringify(bad[0])}, which Step Functions does not allow in a name`);
  return { ok: true, value: name };
}

/** Returns the row of a state machine. Unknown ones have none, and accept any object. */
function rowOf<Row>(table: Readonly<Record<string, Row>>, machine: string): Row | undefined {
  return Object.entries(table).find(([name]) => machine.includes(name))?.[1];
}

/** @param machine the state machine's name */
export function validateInput(machine: string, text: string): Validated<Readonly<Record<string, unknown>>> {
  const bytes = new TextEncoder().encode(text).length;
  if (bytes > inputLimit) return refuse('input', `has ${bytes} bytes; the limit of Step Functions is ${inputLimit}`);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    if (text.trim() === '')
      return refuse('input', `is empty; enter a JSON object, such as ${JSON.stringify(exampleOf(machine))}`);
    return refuse('input', `is not JSON: ${(error as Error).message}`);
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    return refuse('input', `must be a JSON object, such as ${JSON.stringify(exampleOf(machine))}`);
  }
  const fields = value as Readonly<Record<string, unknown>>;
  const refusal = rowOf<MachineInput>(machineInputs, machine)?.refusal(fields, Date.now()) ?? null;
  if (refusal === null) return { ok: true, value: fields };
  return refuse(refusal.field === 'input' ? 'input' : `input.${refusal.field}`, refusal.message);
}

/** Returns the initial input of the form. It is valid, and changes nothing. */
export function exampleInput(machine: string, cluster: string): string {
  const example = exampleOf(machine);
  return JSON.stringify('cluster' in example ? { ...example, cluster } : example, null, 2);
}

export const hasDryRun = (machine: string): boolean =>
  'dryRun' in (rowOf<MachineInput>(machineInputs, machine)?.fields() ?? {});

/** Returns the name of the state machine that starts this one, or null if operators start it. */
export function startedBy(machine: string): string | null {
  return rowOf(internalMachines, machine) ?? null;
}

export function machineName(stateMachineArn: string): string {
  return stateMachineArn.split(':').at(-1) ?? '';
}

function exampleOf(machine: string): object {
  return rowOf<MachineInput>(machineInputs, machine)?.example ?? {};
}

function refuse(field: string, message: string): { ok: false; field: string; message: string } {
  return { ok: false, field, message };
}
