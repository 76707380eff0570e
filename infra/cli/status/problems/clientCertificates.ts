/** The client certificates in the status. Pure. */

import type { Problem } from '#model/reports/problems.ts';
import { summarizeNames } from '#model/reports/shortTexts.ts';
import {
  type CertifiedClient,
  clientEndsHeading,
  lockOutTexts,
  selectEndingClients,
} from '#model/security/clientCertificates.ts';
import { table } from '../../shared/text.ts';
import type { StatusFacts, Warning } from '../facts.ts';

export function ofClients({ clients }: StatusFacts): readonly Problem[] {
  if ('unknown' in clients) return [];
  return selectEndingClients(clients).map((client) => {
    const { name } = client;
    const next = `renew it (client-certificate --name ${name} --renew), or dismiss a client that is gone (--dismiss ${name})`;
    return {
      text: `the certificate of the client ${name} ${describeEnd(client)}: ${next}`,
      heading: clientEndsHeading,
    };
  });
}

function describeEnd({ state, notAfter, lockedOut }: CertifiedClient): string {
  if (state !== 'ended') return `ends at ${notAfter}`;
  return `${lockedOut ? lockOutTexts[lockedOut] : `ended at ${notAfter}`}, so its next connection fails`;
}

/** The record does not say whether the operator was rolling back, so the warning names both directions. */
export function warnOfAuthorityRotation(facts: StatusFacts): readonly Warning[] {
  const { lock } = facts;
  const isRunningOrHalted = lock?.holder !== undefined && lock.purpose === 'RotateCertificateAuthority';
  const text = isRunningOrHalted ? null : describeUnfinishedRotation(facts);
  if (text === null) return [];
  const page = 'docs/certificates.md#replacing-the-authority';
  return [{ text: `a rotation of the certificate authority is unfinished: ${text}`, page }];
}

function describeUnfinishedRotation({ trustedGenerations = [], clients, group }: StatusFacts): string | null {
  const [signing, other] = new Set(trustedGenerations);
  if (signing === undefined) return null;
  if (other !== undefined)
    return [
      `generation ${signing} signs, and ${other} is trusted too`,
      describeRenewals(clients),
      'To continue, start RotateCertificateAuthority. To go back, start RotateCertificateAuthority with {"action": "rollBack"}',
    ].join('. ');
  // The last step drops the other authority from the record before it restarts the members.
  const stale = group.instances.filter(({ agent }) => (agent?.tls?.trustedCount ?? 0) > trustedGenerations.length);
  if (stale.length === 0) return null;
  return [
    `only generation ${signing} should be trusted, but these members still accept clients of the other authority: ${stale.map(({ instanceId }) => instanceId).join(', ')}`,
    'To complete the rotation, start RotateCertificateAuthority. To complete a rollback, start RotateCertificateAuthority with {"action": "rollBack"}',
  ].join('. ');
}

function describeRenewals(clients: StatusFacts['clients']): string {
  if ('unknown' in clients) return 'It is unknown which clients have renewed their certificates';
  const names = clients.filter(({ awaitsRenewal, dismissed }) => awaitsRenewal && !dismissed).map(({ name }) => name);
  if (names.length === 0) return 'Every client with a valid certificate has renewed it since the last step';
  return `First renew the certificates of these clients: ${summarizeNames(names)}`;
}

const stateWords = { valid: 'valid until', endsSoon: 'ends soon, at', ended: 'ended at' } as const;

/** Returns a paragraph with all clients that are not dismissed, or nothing if there are none. */
export function clientLines({ clients }: StatusFacts): readonly string[] {
  const rows =
    'unknown' in clients
      ? [[`not known: ${clients.unknown}`]]
      : clients
          .filter(({ dismissed }) => !dismissed)
          .map(({ name, state, notAfter, gateway, lockedOut, awaitsRenewal }) => [
            name,
            lockedOut ? 'locked out by a rotation of the authority' : `${stateWords[state]} ${notAfter}`,
            gateway ? 'gateway' : '',
            awaitsRenewal ? 'not renewed for the rotation' : '',
          ]);
  return rows.length === 0 ? [] : ['Client certificates', ...table(rows), ''];
}
