/** Parses the options of `npm run status`. */

import { type ClusterLocation, locationOf, locationOptions, locationUsage } from '../operator/clusterLocation.ts';
import { commandLine, valuesOf } from '../operator/options.ts';

export interface StatusOptions {
  readonly of: ClusterLocation;
  readonly json: boolean;
  readonly help: boolean;
}

export const usage = `Usage: ${commandLine('status')} [options]

Shows the state of a cluster: instances, members, lock, DNS, suspended processes and latest executions. On AWS it queries each member
through Systems Manager, so it needs ssm:SendCommand in addition to read access.
Exit code: 0 if there are no problems, 1 if there are, 2 for invalid options.

${locationUsage}
  --json            prints JSON
  --help            shows this text
`;

/**
 * Parses and checks the arguments after `--`.
 * @throws Fault `InvalidInput`, with the option and the allowed values
 */
export function parseStatusOptions(args: readonly string[]): StatusOptions {
  const values = valuesOf(commandLine('status'), args, { ...locationOptions, json: { type: 'boolean' } });
  return { of: locationOf(values), json: values.json ?? false, help: values.help ?? false };
}
