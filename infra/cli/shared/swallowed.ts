/**
 * Finds options that npm has kept for itself. npm passes on only the arguments after `--`, and sets a variable
 * `npm_config_*` for each option before it (npm docs: config, Environment Variables; npm-run-script).
 */
import { Fault } from '#model/reports/faults.ts';
import { findNearest } from '../../../tasks/input/readers.ts';

/**
 * @param options names of the command's options. `--dry-run` counts for every command, because it promises safety.
 * @param args the arguments that have arrived
 * @throws Fault `InvalidInput` if npm has kept one of these options, also a misspelled one
 */
export function refuseSwallowed(options: readonly string[], args: readonly string[], environment = process.env): void {
  for (const [variable, value] of Object.entries(environment)) {
    // npm always sets `prefix`, and `npx --yes` agrees to an installation. npm 11 expands --to to its own option.
    const name = /^npm_config_(?!prefix$|yes$)(\w+)$/.exec(variable)?.[1]?.replace('token_description', 'to');
    if (name === undefined) continue;
    // npm writes false, as for --no-tls, as an empty value.
    const option = value ? findNearest(name, [...options, 'dry-run']) : options.find((one) => one === `no-${name}`);
    if (option == null || args.some((arg) => arg.split('=')[0] === `--${option}`)) continue;
    const help = options.includes(option) ? 'Put all options after --' : 'This command has no dry run';
    const found = `${variable}, from the command line or an .npmrc`;
    throw new Fault('InvalidInput', `npm has kept --${option} for itself (${found}), so nothing was done. ${help}`);
  }
}
