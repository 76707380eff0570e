/**
 * Tasks of the signer for RotateCertificateAuthority: it reads the authorities, and moves the cluster to another one
 * step by step.
 */

import type { CertificateAuthority } from '#model/record/authorityRecord.ts';
import { Fault } from '#model/reports/faults.ts';
import { ownProgram, toAmend, toRun } from '#model/reports/wayOut.ts';
import { readClients, replaceAuthority } from '../aws/authorityRecord.ts';
import { environment } from '../aws/environment.ts';
import { audit } from '../aws/record.ts';
import { renewLease } from '../lock/lease.ts';
import { asRecorded, mostTries } from './authority.ts';
import { decideAuthorityMove, type KnownAuthority, listCutOffClients, listUnawareClients } from './decide/authority.ts';
import { checkMove, summarizeClients } from './decide/authorityTask.ts';
import { newAuthority, readAuthorities, selectUnexpired } from './knownAuthorities.ts';
import { ownKeys } from './ownAuthority.ts';
import type { AuthorityAfterMove, AuthorityState, MoveAuthorityInput, WaitedClient } from './tasks.ts';

/** Returns the trusted authorities, and the clients for which a rotation would wait. */
export async function authorityState(): Promise<AuthorityState> {
  const keys = ownKeys();
  const nowMs = Date.now();
  const { known } = await readAuthorities(keys);
  const clients = await readClients(new Date(nowMs).toISOString());
  return {
    authorities: selectUnexpired(known, nowMs).map(({ generation, fingerprint, madeAt, endsAtMs }) => {
      return { generation, fingerprint, madeAt, notAfter: new Date(endsAtMs).toISOString() };
    }),
    deployed: keys.map(({ generation }) => generation),
    clients: keys.map((key) => ({
      generation: key.generation,
      withoutNewAuthority: summarizeClients(listUnawareClients(clients, key)),
      withOldCertificate: summarizeClients(listCutOffClients(clients, key)),
    })),
  };
}

/**
 * Performs one step of a rotation.
 * @throws Fault `InvalidInput`, `LockHeld` or `RecordConflict`
 */
export async function moveAuthority(event: MoveAuthorityInput): Promise<AuthorityAfterMove> {
  const input = checkMove(event);
  const { step, generation, when } = input;
  const keys = ownKeys();
  // Verifies for each step that the execution still holds the lock, so that a delayed request changes nothing.
  await renewLease(input);
  for (let attempt = 0; attempt < mostTries; attempt++) {
    const nowMs = Date.now();
    const { record, known: all } = await readAuthorities(keys);
    const known = selectUnexpired(all, nowMs);
    const clients = await readClients(new Date(nowMs).toISOString());
    const next = decideAuthorityMove(known, keys, { step, generation, waits: when !== 'now' }, clients);
    if (next.verdict === 'refused')
      throw new Fault('RecordConflict', `the step "${step}" for generation ${generation} was refused: ${next.why}`);
    if (next.verdict === 'done') return describeAfterMove('moved', known);
    if (next.verdict === 'waiting')
      return {
        ...describeAfterMove('waiting', known, next.clients),
        ways: step === 'sign' ? [signNow] : [issue, dropNow],
      };
    const certificates =
      next.verdict === 'write'
        ? next.certificates.map(asRecorded)
        : [...known.map(asRecorded), await newAuthority(environment('CLUSTER'), next.key)];
    // The next round reads the record again and returns what is stored.
    if (await replaceAuthority(record, certificates))
      await auditMove(input, record?.revision ?? 0, known, certificates);
  }
  throw new Error(
    `the CA's item in the DynamoDB table changed during each of ${mostTries} attempts to write it: start the execution again`,
  );
}

const signNow = toAmend('continue once every client has the new CA file', { sign: 'now' });
const issue = toRun('issue a new certificate to a client', ownProgram, 'client-certificate', '--name', 'NAME');
const dropNow = toAmend('continue once every client uses its new certificate', { drop: 'now' });

function describeAfterMove(
  verdict: AuthorityAfterMove['verdict'],
  known: readonly KnownAuthority[],
  clients: readonly WaitedClient[] = [],
): AuthorityAfterMove {
  const trusted = known.map(({ fingerprint }) => fingerprint);
  const certificates = known.map(({ certificate }) => certificate).join('');
  return { verdict, clients: summarizeClients(clients), trusted, issuer: trusted[0] ?? '', certificates };
}

const stepTexts = {
  trust: 'is trusted in addition',
  sign: 'signs from now on',
  trustOnly: 'is the only trusted one',
} as const;

async function auditMove(
  { step, generation, execution, when }: MoveAuthorityInput,
  revision: number,
  before: readonly CertificateAuthority[],
  after: readonly CertificateAuthority[],
): Promise<void> {
  const generations = (list: readonly CertificateAuthority[]) => list.map((one) => one.generation);
  await audit(
    {
      at: new Date().toISOString(),
      who: execution,
      what: `the certificate authority of generation ${generation} ${stepTexts[step]}`,
      why: `RotateCertificateAuthority, ${when}`,
      before: generations(before),
      after: generations(after),
    },
    `authority-${revision + 1}`,
  );
}
