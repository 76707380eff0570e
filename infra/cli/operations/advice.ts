/**
 * Rewrites the advice in a message for the command line. Tasks and agents also answer the console, so they name state
 * machines and the fields of their inputs. Pure.
 */

import { isDeepStrictEqual } from 'node:util';
import { getCommand, ownProgram, type WayOut } from '#model/reports/wayOut.ts';
import { omitFields } from '../../../tasks/advice/decide/wayOut.ts';
import { type Plan, wrapped } from '../shared/form.ts';
import { shellWords } from '../shared/text.ts';
import { type Input, type Operation, type OperationName, operations } from './table.ts';

/** Returns a whole command line for the same cluster. */
export type Typed = (command: string, ...options: string[]) => string;

const value = String.raw`(?:"[^"]*"|\[[^\]]*\]|\w+|\.\.\.)`;
const field = String.raw`"\w+": ${value}`;
const fields = String.raw`\{${field}(?:, ${field})*\}|${field}`;
const actions = String.raw`(?:the )?action (\w+(?:, \w+)*(?: or \w+)?)`;
const machines = [...new Set(Object.values<Operation>(operations).map(({ machine }) => machine))].join('|');
const startOfMachine = new RegExp(
  String.raw`(?:\b([Ss]tart|[Rr]un) (?:the state machine )?(${machines})\b|\b(${machines})(?= with \{))(?:,?(?: first)? with (?:(${fields})|${actions}))?`,
  'g',
);

/** @param name the command that prints the message. Null: fields without a state machine stay */
export function inCommandWords(message: string, name: OperationName | null, typed: Typed): string {
  // An adoption names its options also in a pipe, but cannot know how the operator selects the cluster.
  const selected = message.replace(/(?<=[Rr]un ')adopt(?=[ '])/g, () => typed('adopt'));
  const withCommands = selected.replace(startOfMachine, (all, verb, started, named, input = '', actionList) => {
    const command = commandOf(started ?? named, name);
    const options = optionsOf(command, input);
    if (options === null) return all;
    const run = verb === undefined ? '' : `${/^[A-Z]/.test(verb) ? 'Run' : 'run'} `;
    const choices = actionList === undefined ? '' : ` with ${actionOptions(command, actionList)}`;
    return `${run}'${[typed(command), ...options].join(' ')}'${choices}`;
  });
  return name === null ? withCommands : withOptions(withCommands, name);
}

/** The request that a way out repeats with other fields. */
export interface Origin {
  readonly name: OperationName;
  readonly input: Input;
}

/** Returns a reason for each way out, and below it a line with only its command. */
export function listWayLines(ways: readonly WayOut[], typed: Typed, origin?: Partial<Origin>): readonly string[] {
  return ways.flatMap((way) => [
    ...wrapped('  ', `To ${way.goal}${way.isSameAsRedrive ? ', as Redrive does in the console' : ''}:`),
    `    ${formatCommand(way, typed, origin)}`,
    ...(way.remark === undefined ? [] : wrapped('    ', `(${way.remark}.)`)),
  ]);
}

/** @param origin also the halted execution, whose input `--resume` repeats */
export function formatCommand(way: WayOut, typed: Typed, origin?: Partial<Origin>): string {
  const { kind, machine, asks = {}, omits = [] } = way;
  const command = machine === null ? (kind === 'amend' ? origin?.name : undefined) : commandOf(machine, origin?.name);
  if (command === undefined) {
    const [program, first = '', ...others] = getCommand(way);
    return program === ownProgram ? typed(first, ...others) : shellWords(getCommand(way));
  }
  if (kind === 'resume' && canRepeatInput(operations[command]) && isDeepStrictEqual(way.input, origin?.input))
    return typed(command, '--resume');
  const kept = kind === 'amend' ? omitFields(origin?.input ?? {}, ...omits) : {};
  // A default, such as an empty list or the action `adopt`, has no option.
  const options = Object.entries({ ...kept, ...way.input, ...asks })
    .filter(([, wanted]) => String(wanted) !== '')
    .flatMap(([key, wanted]) => optionFor(command, key, wanted) ?? []);
  return [typed(command), ...options].join(' ');
}

/** Returns whether `--resume` of this command starts the input of the halted execution again. */
function canRepeatInput({ options: { resume } }: Operation): boolean {
  return resume !== undefined && resume.field === undefined;
}

export function planInCommandWords(plan: Plan, name: OperationName, typed: Typed): Plan {
  const rewrite = (texts: readonly string[] = []) => texts.map((text) => inCommandWords(text, name, typed));
  const { steps, warnings, changes, lost } = plan;
  return {
    ...plan,
    steps: rewrite(steps),
    warnings: rewrite(warnings),
    changes: rewrite(changes),
    lost: rewrite(lost),
  };
}

function withOptions(message: string, name: OperationName): string {
  const { options }: Operation = operations[name];
  return (
    message
      // `recover` confirms an earlier state by its question.
      .replace(/(add "to"(?: with a time)?),? and "confirm"/g, '$1')
      .replace(' to the input (recover --accept-corrupt) or to restoreFrom', '')
      .replace(new RegExp(`(${fields})(?: or "(\\w+)")?`, 'g'), (all, input: string, other?: string) => {
        const written = optionsOf(name, input)?.join(' ');
        if (written === undefined) return all;
        return other === undefined ? written : `${written} or ${written.replace(/\S+$/, other)}`;
      })
      .replace(/\b(add|omit|use|with|without|another) "(\w+)"(?!:)/g, (all, verb: string, key: string) => {
        const option = Object.keys(options).find((one) => options[one]?.field === key);
        return option === undefined ? all : `${verb} --${option}`;
      })
  );
}

/** Several commands can start one machine. The first in the table stands for them, except in its own messages. */
function commandOf(machine: string, own?: OperationName | null): OperationName {
  const names = (Object.keys(operations) as OperationName[]).filter((name) => operations[name].machine === machine);
  return names.find((name) => name === own) ?? (names[0] as OperationName);
}

function actionOptions(name: OperationName, list: string): string {
  return list.replace(/\w+/g, (word) => optionFor(name, 'action', word) ?? word);
}

/** Returns the options for the fields in a text, or null if one of them has no option. */
function optionsOf(name: OperationName, text: string): readonly string[] | null {
  const written = [...text.matchAll(new RegExp(`"(\\w+)": (${value})`, 'g'))].map(([, key = '', json = '']) =>
    optionFor(name, key, parseValue(json)),
  );
  return written.every((option) => option !== null) ? written : null;
}

/** A placeholder such as `TIME` is no JSON, and stays as it is. */
function parseValue(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    return json;
  }
}

function optionFor(name: OperationName, key: keyof Input, wanted: unknown): string | null {
  if (wanted instanceof Object && 'revision' in wanted) return `--revision ${wanted.revision}`;
  const { options }: Operation = operations[name];
  for (const [option, { field, argument, value: read }] of Object.entries(options)) {
    if (field !== key) continue;
    if (argument !== undefined) return shellWords(optionWords(option, String(wanted)));
    if ((read?.('') ?? true) === wanted) return `--${option}`;
  }
  return null;
}

export function optionWords(option: string, text: string): readonly string[] {
  // As a word of its own, such a text would count as the next option.
  return text.startsWith('-') ? [`--${option}=${text}`] : [`--${option}`, text];
}
