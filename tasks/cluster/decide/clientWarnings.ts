/** Warns of clients that cannot connect again, before members restart. Pure. */
import { type CertifiedClient, clientEndsHeading, selectEndingClients } from '#model/security/clientCertificates.ts';

/** A plan is part of the state of its execution, whose size is limited. */
const mostNamed = 50;

/** @param clients or why they could not be read */
export function clientWarnings(clients: readonly CertifiedClient[] | Error): readonly string[] {
  const runbook = `(runbook: docs/runbook.md#${clientEndsHeading})`;
  if (clients instanceof Error)
    return [`It is unknown whether client certificates have expired: ${clients.name}: ${clients.message} ${runbook}`];
  // The latest are first, because their clients are the most likely to be connected.
  const ended = selectEndingClients(clients)
    .filter(({ state }) => state === 'ended')
    .toReversed();
  const warn = (what: string, names: readonly string[]): readonly string[] => {
    if (names.length === 0) return [];
    const more = names.length > mostNamed ? ` and ${names.length - mostNamed} more` : '';
    return [
      `${what}: ${names.slice(0, mostNamed).join(', ')}${more}. A client that is still connected fails when its member restarts. Renew each certificate first, or dismiss the client ${runbook}`,
    ];
  };
  const expired = ended.filter((one) => !one.lockedOut).map(({ name, notAfter }) => `${name} (${notAfter})`);
  const lockedOut = ended.filter((one) => one.lockedOut).map(({ name }) => name);
  return [
    ...warn('The certificates of these clients have expired', expired),
    ...warn('A rotation of the certificate authority has locked out these clients', lockedOut),
  ];
}
