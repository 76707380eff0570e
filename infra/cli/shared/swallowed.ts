/**
 * Finds options that npm has kept for itself. npm passes on only the arguments after `--`, and sets a variable
 * `npm_config_*` for each option before it (npm docs: config, Environment Variables; npm-run-script).
 */
import { join } from 'node:path';
import { Fault } from '#model/reports/faults.ts';
import { findNearest } from '../../../tasks/input/readers.ts';
import { readSmallFile } from '../../package/smallFile.ts';

/** npm always sets `prefix`. `npx --yes` agrees to an installation, and is no answer to a question of a command. */
const ofNpm = ['prefix', 'yes'];
/** npm 11 expands an option that is the beginning of one of its own. */
const expanded: Readonly<Record<string, string>> = { 'token-description': 'to' };

/**
 * @param options names of the command's options. `--dry-run` counts for every command, because it promises safety.
 * @param args the arguments that have arrived
 * @throws Fault `InvalidInput` if npm has kept one of these options, also a misspelled one
 */
export function refuseSwallowed(options: readonly string[], args: readonly string[], environment = process.env): void {
  for (const [variable, value = ''] of Object.entries(environment)) {
    const name = /^npm_config_(\w+)$/.exec(variable)?.[1]?.replaceAll('_', '-');
    if (name === undefined || ofNpm.includes(name)) continue;
    // npm writes false, as for --no-tls, as an empty value.
    const option =
      value === ''
        ? options.find((one) => one === `no-${name}`)
        : findNearest(expanded[name] ?? name, [...options, 'dry-run']);
    if (option == null || args.some((arg) => arg.split('=')[0] === `--${option}`)) continue;
    if (isConfigured(name, value, environment)) continue;
    const help = options.includes(option) ? 'Put all options after --' : 'This command has no dry run';
    throw new Fault('InvalidInput', `npm has kept --${option} for itself (${variable}), so nothing was done. ${help}`);
  }
}

/** Returns whether the value is from an .npmrc, whose settings npm passes on in the same way. */
function isConfigured(name: string, value: string, environment: NodeJS.ProcessEnv): boolean {
  const { npm_config_local_prefix: project = '.', npm_config_userconfig, npm_config_globalconfig } = environment;
  return [join(project, '.npmrc'), npm_config_userconfig, npm_config_globalconfig].flatMap(linesOf).some((line) => {
    const [, key = '', text = 'true'] = /^\s*([\w-]+)\s*(?:=\s*["']?(.*?)["']?\s*)?(?:[;#].*)?$/.exec(line) ?? [];
    if (key.toLowerCase().replaceAll('_', '-') !== name) return false;
    return text === (value || 'false') || text.includes('${');
  });
}

function linesOf(file: string | undefined): readonly string[] {
  try {
    return file === undefined ? [] : readSmallFile(file).split(/\r?\n/);
  } catch {
    // Each of the files is optional.
    return [];
  }
}
