/** Reads what the holder of the lock was asked to do, and how far it has come. Tasks and `status` share this file. */

import type { LockRecord } from '#model/record/record.ts';
import { fallBackTo } from '../../agent/host/errors.ts';
import { adoptionInput } from '../adoption/decide/adoptionRequest.ts';
import { type HaltedOperation, omitFields } from '../advice/decide/wayOut.ts';
import { readStart } from '../aws/executions.ts';
import { readItem } from '../aws/record.ts';
import type { MachineInput } from '../input/machineInput.ts';
import { recoveryInput } from '../recovery/decide/recoveryRequest.ts';
import { rotationInput } from '../rotation/decide/rotationRequest.ts';
import { authorityInput } from '../tls/decide/authorityRequest.ts';
import { tlsMigrationInput } from '../tls/decide/tlsMigrationRequest.ts';

/** An upgrade and a region change record all that their resumption needs. */
const repeatedInputs: Readonly<Record<string, MachineInput>> = {
  AdoptCluster: adoptionInput,
  MigrateToTls: tlsMigrationInput,
  RecoverCluster: recoveryInput,
  RotateCertificateAuthority: authorityInput,
  RotateInstances: rotationInput,
};

/** A failed read only leaves its facts out. */
export async function readHaltedOperation(lock: LockRecord): Promise<HaltedOperation> {
  const [input, progress] = await Promise.all([
    readHaltedInput(lock).catch(fallBackTo({})),
    readProgress(lock).catch(fallBackTo({})),
  ]);
  return { ...input, ...progress };
}

async function readHaltedInput({ holder = '', purpose = '' }: LockRecord): Promise<HaltedOperation> {
  const definition = repeatedInputs[purpose];
  if (definition === undefined) return {};
  const { input, atMs } = await readStart(holder);
  return { haltedInput: omitFields(definition.normalize(input, atMs), 'dryRun') };
}

async function readProgress({ purpose }: LockRecord): Promise<HaltedOperation> {
  if (purpose === 'MigrateToTls') return { transport: await readItem('transport') };
  if (purpose !== 'RecoverCluster') return {};
  const [recovering, dormant, archive] = await Promise.all([
    readItem('recovering'),
    readItem('dormant'),
    readItem('archive'),
  ]);
  return { recovery: { recovering, dormant, archive } };
}
