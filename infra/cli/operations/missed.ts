/** Finds what an execution has left undone although it has succeeded. The command then exits with 1. Pure. */

import { describeMissedKeys } from '../../../tasks/recovery/decide/keysSummary.ts';
import { stateNames } from '../../../workflows/states/stateNames.ts';
import type { Input, OperationName } from './table.ts';

interface Succeeded {
  /** Empty for an execution that is only watched. */
  readonly input: Input;
  readonly output: Input;
  /** Name of the last state. */
  readonly outcome: string;
}

/** Each returns what is undone and what not to do next, or false. */
const checks: { readonly [Name in OperationName]?: (execution: Succeeded) => string | false } = {
  adopt: ({ output: { declined } }) => typeof declined === 'string' && declined,
  'rotate ca': ({ output }) =>
    output.waitsFor !== undefined &&
    'The certificate authority is not replaced yet: members still trust the old one. Do not remove it from the CA files of clients, and do not deploy another certificateAuthorityGeneration. Renew the certificates of the listed clients first.',
  'rotate instances': ({ output: { remaining } }) =>
    Array.isArray(remaining) &&
    remaining.length > 0 &&
    `The time of --until was over before ${remaining.join(', ')} could be replaced. Do not count on the change for these members. The same --reason continues the rotation.`,
  maintain: ({ outcome }) =>
    outcome === stateNames.workLeft &&
    'The time was over before the work in steps was done. Do not count the cluster as patched. Run the command again.',
  restore: ({ output }) => describeMissedKeys(output) ?? false,
};

export function missedBy(name: OperationName, execution: Succeeded): string | false {
  return checks[name]?.(execution) ?? false;
}
