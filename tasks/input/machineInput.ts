/** Defines the input of a state machine. Its first task, the commands, the page and the docs use that definition. Pure. */
import * as v from 'valibot';
import { Fault } from '#model/reports/faults.ts';
import { longestPauseSeconds } from '#model/versions/upgradeStep.ts';
import { isTooDeep, tooDeep } from './nesting.ts';
import { boolean, didYouMean, findNearest, formatValue, shorten } from './readers.ts';
import { duration } from './timeReaders.ts';

type Fields = Readonly<Record<string, unknown>>;

export interface InputRefusal {
  readonly field: string;
  /** Continues a sentence that starts with the field's name. */
  readonly message: string;
}

/** A text that can mention other fields. `named` returns what its reader calls a field, such as a command's option. */
type Wording = string | ((named: (field: string) => string) => string);

function renderWording(wording: Wording, named = (field: string) => field): string {
  return typeof wording === 'string' ? wording : wording(named);
}

export class InputFault extends Fault {
  readonly field: string;
  /** As `message` of a refusal. */
  readonly wording: Wording;

  constructor(field: string, wording: Wording, example?: object) {
    const hint = example ? ` (example input: ${JSON.stringify(example)})` : '';
    super('InvalidInput', `${field} ${renderWording(wording)}${hint}`);
    this.field = field;
    this.wording = wording;
  }

  /** Returns the sentence with other names for its fields. */
  renamed(named: (field: string) => string): string {
    return `${named(this.field)} ${renderWording(this.wording, named)}`;
  }
}

interface Definition<Entries extends v.ObjectEntries, Checked> {
  /** Changes nothing when it is pasted. */
  readonly example: object;
  /**
   * Builds the schemas when they are needed, and not when a function starts.
   * @param nowMs as in `time`
   */
  readonly fields: (nowMs?: number) => Entries;
  /**
   * Checks how the fields fit together, and returns the request for all later states.
   * @throws InputFault
   */
  readonly checked: (given: v.InferOutput<v.ObjectSchema<Entries, undefined>>, typed: Fields) => Checked;
}

export interface MachineInput<Checked = unknown> extends Omit<Definition<v.ObjectEntries, Checked>, 'checked'> {
  /**
   * Returns the request with its defaults.
   * @throws InputFault
   */
  read(input: unknown, nowMs?: number): Checked;
  /**
   * Returns the given fields with plain values: an input that means the same at any later time.
   * @throws InputFault
   */
  normalize(input: unknown, nowMs?: number): Fields;
  /** Returns the first problem of an input, or null. */
  refusal(input: unknown, nowMs?: number): InputRefusal | null;
}

/** A state has at most 256 KiB (Step Functions guide: Service quotas), and holds both the input and the request. */
const mostBytes = 128 * 1024;

export function machineInput<Entries extends v.ObjectEntries, Checked>(
  definition: Definition<Entries, Checked>,
): MachineInput<Checked> {
  const parse = (input: unknown, nowMs?: number) => {
    try {
      const entries = definition.fields(nowMs);
      const typed = pickKnownFields(input, Object.keys(entries));
      const parsed = v.safeParse(v.object(entries), typed, { abortEarly: true });
      if (!parsed.success) throw toInputFault(parsed.issues[0]);
      const plain = Object.entries(parsed.output).filter(([name]) => name in typed);
      return { checked: definition.checked(parsed.output, typed), plain: Object.fromEntries(plain) };
    } catch (error) {
      throw error instanceof InputFault ? new InputFault(error.field, error.wording, definition.example) : error;
    }
  };
  return {
    ...definition,
    read: (input, nowMs) => parse(input, nowMs).checked,
    normalize: (input, nowMs) => parse(input, nowMs).plain,
    refusal(input, nowMs) {
      try {
        parse(input, nowMs);
        return null;
      } catch (error) {
        if (error instanceof InputFault) return { field: error.field, message: renderWording(error.wording) };
        throw error;
      }
    },
  };
}

/** The console links an execution to the one in this field of its input (the CDK's `associateWithParent`). */
export const parentField = 'AWS_STEP_FUNCTIONS_STARTED_BY_EXECUTION_ID';

/** Returns the input's own fields. The AWS console fills every new input with a `Comment`. */
function pickKnownFields(input: unknown, names: readonly string[]): Fields {
  if (isTooDeep(input)) throw new InputFault('input', tooDeep);
  if (typeof input !== 'object' || input === null || Array.isArray(input))
    throw new InputFault('input', `is ${formatValue(input)}; allowed: a JSON object`);
  const bytes = new TextEncoder().encode(JSON.stringify(input)).length;
  if (bytes > mostBytes) throw new InputFault('input', `has ${bytes} bytes; allowed: at most ${mostBytes}`);
  const fields: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(input)) {
    if (name === 'Comment' || name === parentField || value === undefined) continue;
    if (!names.includes(name)) {
      const problem = `is an unknown field; allowed: ${names.join(', ')}. ${didYouMean(findNearest(name, names))}`;
      throw new InputFault(shorten(name), problem.trim());
    }
    fields[name] = value;
  }
  return fields;
}

function toInputFault({ path, input, message }: v.BaseIssue<unknown>): InputFault {
  const [outer, item] = path ?? [];
  return new InputFault(String(outer?.key), `${item ? 'contains' : 'is'} ${formatValue(input)}; allowed: ${message}`);
}

/** @param text its description in docs/state-machines.md, which ends with "Default: ..." if that is no constant */
export function field<Schema extends v.GenericSchema, const Default extends v.Default<Schema, undefined> = undefined>(
  schema: Schema,
  text: string,
  constant?: Default,
) {
  return v.optional(v.pipe(schema, v.description(text)) as unknown as Schema, constant as Default);
}

/**
 * Refuses the first of the fields that is set.
 * @param other what excludes them, such as `the action "undo"`
 */
export function refuseWith(other: Wording, fields: Fields): void {
  const set = Object.keys(fields).find((name) => fields[name] !== undefined);
  if (set !== undefined) throw new InputFault(set, (named) => `must be omitted with ${renderWording(other, named)}`);
}

export const dryRun = field(boolean, 'Returns the plan, and changes nothing.', false);

export const pauseBetweenMembersSeconds = field(duration(0, longestPauseSeconds), 'Pause after each member.', 0);
