/** Parses the options of commands. All refusals name the option and the allowed values. */
import { type ParseArgsOptionsConfig, parseArgs } from 'node:util';
import { Fault } from '#model/reports/faults.ts';
import { findNearest, formatValue } from '../../../tasks/input/readers.ts';
import { say } from './invocation.ts';
import { warnOfUnlikelyKey } from './keyWarning.ts';
import { refuseSwallowed } from './swallowed.ts';
import { shellWords } from './text.ts';

/**
 * Parses the arguments after `--`.
 * @param command as typed, such as `npm start --`
 * @throws Fault `InvalidInput` for an unknown option, and for one that npm has kept
 */
export function valuesOf<const Options extends ParseArgsOptionsConfig>(
  command: string,
  args: readonly string[],
  options: Options,
) {
  return argumentsOf(command, args, options, false).values;
}

/** As `valuesOf`, and also returns the words that belong to no option. */
export function argumentsOf<const Options extends ParseArgsOptionsConfig>(
  command: string,
  args: readonly string[],
  options: Options,
  allowPositionals = true,
) {
  refuseSwallowed(Object.keys(options), args);
  const parsed = parse(command, args, options, allowPositionals);
  checkRepetitions(parsed.tokens, options);
  if ('prefix' in options) warnOfUnlikelyKey(parsed.values, parsed.positionals[0]);
  return parsed;
}

function parse<const Options extends ParseArgsOptionsConfig>(
  command: string,
  args: readonly string[],
  options: Options,
  allowPositionals: boolean,
) {
  try {
    const help = { type: 'boolean', short: 'h' } as const;
    return parseArgs({ args: [...args], options: { ...options, help }, allowPositionals, tokens: true });
  } catch (error) {
    const { message } = error as Error;
    const unknown = /^Unknown option '-*([^']*)'/.exec(message)?.[1];
    const near = unknown && correctOption(unknown, args, [...Object.keys(options), 'help']);
    throw refusal(`${message}${near ? `. Did you mean --${near}?` : ';'} '${command} --help' lists the options`);
  }
}

type Token = { readonly kind: string; readonly name?: string; readonly value?: string | undefined };

/** With the last value alone, a command would succeed without a part of what it was asked for. */
function checkRepetitions(tokens: readonly Token[], options: ParseArgsOptionsConfig): void {
  for (const [name, { multiple }] of Object.entries(options)) {
    const given = tokens.filter((token) => token.name === name);
    if (multiple || given.length < 2) continue;
    const values = [...new Set(given.map(({ value }) => value))];
    if (values.length > 1)
      throw refusal(
        `--${name} is given as ${values.map((value) => formatValue(value)).join(' and ')}; allowed: one value`,
      );
    say(`Warning: --${name} is given ${given.length} times. It counts once.`);
  }
}

/** Our options for those of other tools. */
const synonyms: ReadonlyMap<string, readonly string[]> = new Map([
  ['cluster', ['stack']],
  ['cluster-name', ['stack']],
  ['stack-name', ['stack']],
  ['name', ['cluster', 'stack']],
  ['user', ['name']],
  ['version', ['etcd', 'to']],
  ['at', ['to']],
  ['time', ['to']],
  ['output', ['out']],
  ['duration', ['for']],
  ['minutes', ['for']],
  ['member', ['instance', 'instances']],
]);

/** Returns the option that an unknown one may stand for. A synonym gets the value that was typed. */
function correctOption(unknown: string, args: readonly string[], names: readonly string[]): string | null {
  const option = synonyms.get(unknown)?.find((one) => names.includes(one));
  if (option === undefined) return findNearest(unknown, names);
  const value = parseArgs({ args: [...args], options: { [unknown]: { type: 'string' } }, strict: false }).values[
    unknown
  ];
  return typeof value === 'string' && !value.startsWith('-') ? formatOption(option, value) : option;
}

function formatOption(option: string, word: string): string {
  // The stack of the cluster `orders` is `etcd-orders`.
  return `${option} ${shellWords([option === 'stack' && !word.startsWith('etcd-') ? `etcd-${word}` : word])}`;
}

export function refusal(message: string): Fault {
  return new Fault('InvalidInput', message);
}

/** Returns what an operator types before the options of a command. */
export function commandLine(command: string): string {
  return `npx etcd-appliance ${command}`;
}
