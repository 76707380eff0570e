/** Parses and checks the definition of a state machine. */
import { AwsError } from '../wire/service.ts';
import type { Json, JsonObject } from './json.ts';
import { unsupportedIn } from './unsupported.ts';

export interface Retrier {
  ErrorEquals: string[];
  IntervalSeconds?: number;
  BackoffRate?: number;
  MaxAttempts?: number;
  MaxDelaySeconds?: number;
  JitterStrategy?: 'FULL' | 'NONE';
}

export interface Catcher {
  ErrorEquals: string[];
  ResultPath?: string | null;
  Next: string;
}

interface Common {
  Comment?: string;
  InputPath?: string | null;
  OutputPath?: string | null;
}

interface Flow extends Common {
  Next?: string;
  End?: boolean;
}

interface Result {
  Parameters?: Json;
  ResultPath?: string | null;
}

interface Recovery extends Result {
  Retry?: Retrier[];
  Catch?: Catcher[];
}

export interface PassState extends Flow, Result {
  Type: 'Pass';
  Result?: Json;
}

export interface TaskState extends Flow, Recovery {
  Type: 'Task';
  Resource: string;
  TimeoutSeconds?: number;
  HeartbeatSeconds?: number;
}

export interface ChoiceState extends Common {
  Type: 'Choice';
  Choices: (JsonObject & { Next: string })[];
  Default?: string;
}

export interface WaitState extends Flow {
  Type: 'Wait';
  Seconds?: number;
  SecondsPath?: string;
}

export interface SucceedState extends Common {
  Type: 'Succeed';
}

export interface FailState {
  Type: 'Fail';
  Comment?: string;
  Error?: string;
  ErrorPath?: string;
  Cause?: string;
  CausePath?: string;
}

export interface MapState extends Flow, Recovery {
  Type: 'Map';
  ItemsPath?: string;
  ItemSelector?: Json;
  MaxConcurrency?: number;
  ItemProcessor: Machine;
}

export interface ParallelState extends Flow, Recovery {
  Type: 'Parallel';
  Branches: Machine[];
}

export type State =
  PassState | TaskState | ChoiceState | WaitState | SucceedState | FailState | MapState | ParallelState;

/** The states of a state machine, of a Parallel's branch or of a Map's processor. */
export interface Machine {
  Comment?: string;
  StartAt: string;
  States: Record<string, State>;
  TimeoutSeconds?: number;
}

/**
 * The path to the states of a branch or an iteration: name of each Parallel or Map, and index of the branch (0 for a
 * Map).
 */
export type Location = readonly (readonly [state: string, branch: number])[];

const checked = new Map<string, Machine>();
const maxCached = 50;

/** Maximum size of a definition in bytes. */
const maxDefinitionBytes = 1_048_576;

/** @throws AwsError `InvalidDefinition` that names each unsupported state and field */
export function parseDefinition(text: string): Machine {
  const known = checked.get(text);
  if (known !== undefined) return known;
  if (Buffer.byteLength(text) > maxDefinitionBytes) throw invalidDefinition('DEFINITION_TOO_LARGE: over 1 MiB');
  let json: Json;
  try {
    json = JSON.parse(text) as Json;
  } catch (error) {
    throw invalidDefinition(`INVALID_JSON_DESCRIPTION: ${error instanceof Error ? error.message : String(error)}`);
  }
  const machine = json as JsonObject & Machine;
  const unsupported = unsupportedIn(json);
  const problems = unsupported.length > 0 ? unsupported : choicesWithoutRules(machine);
  if (problems.length > 0)
    throw invalidDefinition(problems.map((each) => `SCHEMA_VALIDATION_FAILED: ${each}`).join(', '));
  if (checked.size >= maxCached) checked.clear();
  checked.set(text, machine);
  return machine;
}

/** A Choice state needs at least one rule (Amazon States Language: Choice State). */
function choicesWithoutRules({ States }: Machine, place = ''): readonly string[] {
  return Object.entries(States).flatMap(([name, state]) => {
    const here = `${place}/States/${name}`;
    if (state.Type === 'Map') return choicesWithoutRules(state.ItemProcessor, `${here}/ItemProcessor`);
    if (state.Type === 'Parallel')
      return (state.Branches ?? []).flatMap((branch, index) =>
        choicesWithoutRules(branch, `${here}/Branches[${index}]`),
      );
    // The field can also be missing.
    return state.Type === 'Choice' && !state.Choices?.length ? [`must have at least one rule at ${here}/Choices`] : [];
  });
}

const invalidDefinition = (message: string) =>
  new AwsError('InvalidDefinition', `Invalid State Machine Definition: '${message}'`);

/** Returns the state machine, branch or processor at a location. */
export function machineAt(machine: Machine, location: Location): Machine {
  let at = machine;
  for (const [name, branch] of location) {
    const state = at.States[name];
    const below =
      state?.Type === 'Map' ? state.ItemProcessor : state?.Type === 'Parallel' ? state.Branches[branch] : undefined;
    if (below === undefined) throw new Error(`the definition has no branch ${branch} in state '${name}'`);
    at = below;
  }
  return at;
}
