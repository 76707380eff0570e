/** The client certificates in the status. Pure. */

import type { Finding } from '#model/reports/findings.ts';
import type { Problem } from '#model/reports/problems.ts';
import { summarizeNames } from '#model/reports/shortTexts.ts';
import { ownProgram, toRun, toStart } from '#model/reports/wayOut.ts';
import {
  type CertifiedClient,
  clientEndsHeading,
  lockOutTexts,
  selectEndingClients,
} from '#model/security/clientCertificates.ts';
import { table } from '../../shared/text.ts';
import { type StatusFacts, toWarning, type Warning } from '../facts.ts';

export function ofClients({ clients }: StatusFacts): readonly Problem[] {
  if ('unknown' in clients) return [];
  return selectEndingClients(clients).map((client) => {
    const { name } = client;
    return {
      text: `the certificate of the client ${name} ${describeEnd(client)}`,
      heading: clientEndsHeading,
      ways: [
        toRun('renew it, in the folder with its key', ownProgram, 'client-certificate', '--name', name, '--renew'),
        toRun('dismiss a client that is gone', ownProgram, 'client-certificate', '--dismiss', name),
      ],
    };
  });
}

function describeEnd({ state, notAfter, lockedOut }: CertifiedClient): string {
  if (state !== 'ended') return `expires at ${notAfter}`;
  return `${lockedOut ? lockOutTexts[lockedOut] : `expired at ${notAfter}`}, so its next connection fails`;
}

/** The record does not say whether the operator was rolling back, so the warning names both directions. */
export function warnOfAuthorityRotation(facts: StatusFacts): readonly Warning[] {
  const { lock } = facts;
  const isRunningOrHalted = lock?.holder !== undefined && lock.purpose === 'RotateCertificateAuthority';
  const found = isRunningOrHalted ? null : describeUnfinishedRotation(facts);
  if (found === null) return [];
  return [toWarning('ca-rotation-unfinished', { ...found, text: `a rotation of the CA is unfinished: ${found.text}` })];
}

function describeUnfinishedRotation({ trustedGenerations = [], clients, group }: StatusFacts): Finding | null {
  const [signing, other] = new Set(trustedGenerations);
  if (signing === undefined) return null;
  const listWays = (forward: string, back: string) => [
    toStart(forward, 'RotateCertificateAuthority'),
    toStart(back, 'RotateCertificateAuthority', { action: 'rollBack' }),
  ];
  if (other !== undefined)
    return {
      text: `generation ${signing} signs, and ${other} is trusted too. ${describeRenewals(clients)}`,
      ways: listWays('continue', 'roll back'),
    };
  // The last step drops the other authority from the record before it restarts the members.
  const stale = group.instances.filter(({ agent }) => (agent?.tls?.trustedCount ?? 0) > trustedGenerations.length);
  if (stale.length === 0) return null;
  return {
    text: `only generation ${signing} should be trusted, but these members still accept clients of the other CA: ${stale.map(({ instanceId }) => instanceId).join(', ')}`,
    ways: listWays('complete the rotation', 'complete a rollback'),
  };
}

function describeRenewals(clients: StatusFacts['clients']): string {
  if ('unknown' in clients) return 'It is unknown which clients have renewed their certificates';
  const names = clients.filter(({ awaitsRenewal, dismissed }) => awaitsRenewal && !dismissed).map(({ name }) => name);
  if (names.length === 0) return 'Every client with a valid certificate has renewed it since the last step';
  return `First renew the certificates of these clients: ${summarizeNames(names)}`;
}

const stateWords = { valid: 'valid until', endsSoon: 'expires soon, at', ended: 'expired at' } as const;

/** Returns a paragraph with all clients that are not dismissed, or nothing if there are none. */
export function clientLines({ clients }: StatusFacts): readonly string[] {
  const rows =
    'unknown' in clients
      ? [[`not known: ${clients.unknown}`]]
      : clients
          .filter(({ dismissed }) => !dismissed)
          .map(({ name, state, notAfter, gateway, lockedOut, awaitsRenewal }) => [
            name,
            lockedOut ? 'locked out by a rotation of the CA' : `${stateWords[state]} ${notAfter}`,
            gateway ? 'gateway' : '',
            awaitsRenewal ? 'not renewed for the rotation' : '',
          ]);
  return rows.length === 0 ? [] : ['Client certificates', ...table(rows), ''];
}
