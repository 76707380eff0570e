/** Validates the form, in the browser before it is sent and again on the server. Pure. */
import { adoptionRefusal, exampleAdoption } from '../../../tasks/adoption/decide/adoptionRequest.ts';
import { exampleKeys, keysRefusal } from '../../../tasks/recovery/decide/keysRequest.ts';
import { exampleRecovery, recoveryRefusal } from '../../../tasks/recovery/decide/recoveryRequest.ts';
import { exampleRegionChange, regionChangeRefusal } from '../../../tasks/regions/decide/regionRequest.ts';
import { exampleRotation, rotationRefusal } from '../../../tasks/rotation/decide/rotationRequest.ts';
import type { Refusal } from '../../../tasks/shared/decide/requestRefusal.ts';
import { authorityRefusal, exampleAuthorityRotation } from '../../../tasks/tls/decide/authorityRequest.ts';
import { exampleMigration, migrationRefusal } from '../../../tasks/tls/decide/tlsMigrationRequest.ts';
import { exampleUpgrade, upgradeRefusal } from '../../../tasks/upgrade/decide/upgradeRequest.ts';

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
const clusterName = /^[a-z][a-z0-9-]{0,27}$/;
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

interface KnownMachine {
  /** A part of the state machine's name. */
  readonly named: string;
  /** A short input for error messages. */
  readonly example: object;
  /** The initial input of the form, if it differs from the example. */
  readonly start?: (cluster: string) => object;
  readonly refusal: (fields: Readonly<Record<string, unknown>>) => Refusal | null;
  /** The state machine that starts this one; absent if operators start it. */
  readonly startedBy?: string;
}

const knownMachines: readonly KnownMachine[] = [
  {
    named: 'ClusterBootstrap',
    example: { cluster: 'etcd' },
    start: (cluster) => ({ cluster }),
    refusal: bootstrapRefusal,
  },
  {
    named: 'RotateInstances',
    example: exampleRotation,
    // The reason is empty, so that the operator has to enter one.
    start: () => ({ reason: '', instances: 'all', dryRun: false }),
    refusal: rotationRefusal,
  },
  {
    named: 'RollingUpgrade',
    example: exampleUpgrade,
    // The release is empty, so that one click cannot start an upgrade.
    start: () => ({ to: '' }),
    refusal: upgradeRefusal,
  },
  {
    named: 'MigrateToTls',
    example: exampleMigration,
    start: () => ({ to: '' }),
    refusal: migrationRefusal,
  },
  {
    named: 'MultiregionMigration',
    example: exampleRegionChange,
    start: () => ({ addRegion: '', homeMembers: 4, secondMembers: 1, dryRun: true }),
    refusal: regionChangeRefusal,
  },
  { named: 'RecoverCluster', example: exampleRecovery, start: () => ({ dryRun: true }), refusal: recoveryRefusal },
  { named: 'AdoptCluster', example: exampleAdoption, refusal: adoptionRefusal },
  { named: 'RestoreKeys', example: exampleKeys, refusal: keysRefusal },
  { named: 'TestRestore', example: {}, refusal: () => null },
  { named: 'RotateCertificateAuthority', example: exampleAuthorityRotation, refusal: authorityRefusal },
  {
    named: 'ReconfigureMembers',
    example: {},
    refusal: () => null,
    startedBy: 'MigrateToTls or RotateCertificateAuthority',
  },
  { named: 'UpgradeHop', example: {}, refusal: () => null, startedBy: 'RollingUpgrade' },
];

/** Unknown state machines accept any object. */
const another: KnownMachine = { named: '', example: { cluster: 'etcd' }, start: () => ({}), refusal: () => null };

function known(machine: string): KnownMachine {
  return knownMachines.find(({ named }) => machine.includes(named)) ?? another;
}

/** @param machine the state machine's name */
export function validateInput(machine: string, text: string): Validated<Readonly<Record<string, unknown>>> {
  const bytes = new TextEncoder().encode(text).length;
  if (bytes > inputLimit) return refuse('input', `has ${bytes} bytes; the limit of Step Functions is ${inputLimit}`);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    if (text.trim() === '') return refuse('input', `is empty; enter a JSON object, such as ${shortExample(machine)}`);
    return refuse('input', `is not JSON: ${(error as Error).message}`);
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    return refuse('input', `must be a JSON object, such as ${shortExample(machine)}`);
  }
  const fields = value as Readonly<Record<string, unknown>>;
  const refusal = known(machine).refusal(fields);
  return refusal === null ? { ok: true, value: fields } : refuse(`input.${refusal.field}`, refusal.message);
}

/** Returns the initial input of the form. */
export function exampleInput(machine: string, cluster: string): string {
  const { start, example } = known(machine);
  return JSON.stringify(start?.(cluster) ?? example, null, 2);
}

/** Returns the name of the state machine that starts this one, or null if operators start it. */
export function startedBy(machine: string): string | null {
  return known(machine).startedBy ?? null;
}

export function machineName(stateMachineArn: string): string {
  return stateMachineArn.split(':').at(-1) ?? '';
}

function shortExample(machine: string): string {
  return JSON.stringify(known(machine).example);
}

function bootstrapRefusal(fields: Readonly<Record<string, unknown>>): Refusal | null {
  const unknown = Object.keys(fields).find((key) => key !== 'cluster');
  if (unknown !== undefined)
    return { field: unknown, message: 'unknown field; ClusterBootstrap only accepts "cluster"' };
  const { cluster } = fields;
  if (cluster === undefined)
    return { field: 'cluster', message: 'is missing; enter the name of the cluster, such as "etcd"' };
  if (typeof cluster === 'string' && clusterName.test(cluster)) return null;
  const message = 'must have 1 to 28 lower-case letters, digits and hyphens, and start with a letter';
  return { field: 'cluster', message };
}

function refuse(field: string, message: string): { ok: false; field: string; message: string } {
  return { ok: false, field, message };
}
