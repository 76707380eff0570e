/** Parses the options of commands. All refusals name the option and the allowed values. */
import { type ParseArgsOptionsConfig, parseArgs } from 'node:util';
import { Fault } from '#etcd/faults.ts';

/**
 * Parses the arguments after `--`.
 * @param command as typed, such as `npm run status --`
 * @throws Fault `InvalidInput` for an unknown option
 */
export function valuesOf<const Options extends ParseArgsOptionsConfig>(
  command: string,
  args: readonly string[],
  options: Options,
) {
  try {
    const help = { type: 'boolean', short: 'h' } as const;
    return parseArgs({ args: [...args], options: { ...options, help } }).values;
  } catch (error) {
    throw refusal(`${(error as Error).message}; '${command} --help' lists the options`);
  }
}

/** Returns the allowed value that equals the text. @throws Fault `InvalidInput` */
export function oneOf<Allowed extends string | number>(
  option: string,
  text: string,
  allowed: readonly Allowed[],
): Allowed {
  const value = allowed.find((one) => String(one) === text);
  if (value === undefined) throw refusal(`${option} is '${text}'; allowed: ${allowed.join(', ')}`);
  return value;
}

export function refusal(message: string): Fault {
  return new Fault('InvalidInput', message);
}

/** Returns what an operator types before the options of a command. The package has bundles, not these sources. */
export function commandLine(command: string): string {
  return import.meta.url.endsWith('.ts') ? `npm run ${command} --` : `npx etcd-appliance ${command}`;
}
