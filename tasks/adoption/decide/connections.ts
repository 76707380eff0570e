/** Explains why the new instances cannot connect to old members. Pure. */
import { parseEndpointAddress } from '#model/record/adoption.ts';
import type { OldClusterSurvey } from '../../../agent/protocol.ts';
import { nameOldMember } from './oldMembers.ts';

const page = 'docs/adopting.md#tls-and-users';

interface Failure {
  /** Such as `the peer port of NAME`. */
  readonly place: string;
  readonly isPeerPort: boolean;
  readonly problem: string;
  readonly hasLoginFailed?: true | undefined;
}

interface Cause {
  readonly pattern: RegExp;
  readonly isOfLogin?: true;
  explain(places: string, onlyPeers: boolean, survey: OldClusterSurvey): string;
}

/** An alert is the old member's answer to the certificate (RFC 8446, 6.2). */
const rejection = /alert (unknown ca|bad certificate|certificate (required|unknown|expired))/;
const ofOpenSsl = /certificate|tls|ssl/i;
const addNewCa =
  'add the new ca.crt to the trusted CAs of all clients, and of both ports of each old member. Restart those members one by one';

/** Errors of OpenSSL that have a known cause. */
const causes: readonly Cause[] = [
  {
    pattern: rejection,
    isOfLogin: true,
    explain: (places) =>
      `the old members do not accept the field certificate of the secret (${places}): put in a valid client certificate of their CA, with its intermediate CAs (${page})`,
  },
  {
    pattern: rejection,
    explain: (places, onlyPeers, { crossSigning }) =>
      onlyPeers
        ? `the old members do not trust the new CA for peers (${places}): ${adviseOnTrust(crossSigning, true)}. They must not have --peer-cert-allowed-cn or --peer-cert-allowed-hostname (${page})`
        : `the old members do not trust the new CA (${places}): ${adviseOnTrust(crossSigning, false)} (${page})`,
  },
  {
    pattern: /unable to (verify the first|get (local )?issuer) certificate|self.signed certificate/,
    explain: (places, onlyPeers) =>
      `the field ca of the secret lacks the CA of the old ${onlyPeers ? 'peers' : 'members'} (${places}): add it, or replace it if it has expired (${page})`,
  },
];

function adviseOnTrust(crossSigning: OldClusterSurvey['crossSigning'], onlyPeers: boolean): string {
  if (crossSigning === 'forbidden')
    return `the old CA allows no further intermediate CA (pathlen), so crossSigned cannot work. Instead, ${addNewCa}`;
  if (onlyPeers)
    return `if peers have a CA of their own, sign the new CA with that one too, and add it to crossSigned. Or ${addNewCa}`;
  return crossSigning === 'done'
    ? `they reject it although the secret has crossSigned. That must be the new ca.crt, not expired, and signed by a CA that they trust and that allows intermediate CAs. Otherwise ${addNewCa}`
    : 'sign it with the old CA, and put that certificate into the secret as crossSigned';
}

/** Returns a reason for each failed connection. Those with the same known cause share one. */
export function describeFailedConnections(survey: OldClusterSurvey): readonly string[] {
  const failures = listFailures(survey);
  const byCause = Map.groupBy(failures, ({ problem, hasLoginFailed }) =>
    causes.find(({ pattern, isOfLogin }) => pattern.test(problem) && (hasLoginFailed || !isOfLogin)),
  );
  return [...byCause].flatMap(([cause, all]) => {
    if (cause === undefined) return all.map(describeFailure);
    const onlyPeers = all.every(({ isPeerPort }) => isPeerPort);
    return cause.explain(all.map(({ place }) => place).join(', '), onlyPeers, survey);
  });
}

function listFailures({ endpoints, members }: OldClusterSurvey): readonly Failure[] {
  const failed = endpoints.filter(({ problem }) => problem !== '').map(({ url }) => parseEndpointAddress(url));
  return [
    ...endpoints.map(({ url, ...failure }) => ({ ...failure, place: `the endpoint ${url}`, isPeerPort: false })),
    ...members
      .filter(({ address }) => !failed.includes(address))
      .map((one) => ({
        place: `the client port of ${nameOldMember(one)}`,
        isPeerPort: false,
        problem: one.clientProblem,
        hasLoginFailed: one.hasLoginFailed,
      })),
    ...members.map((one) => ({
      place: `the peer port of ${nameOldMember(one)}`,
      isPeerPort: true,
      problem: one.peerProblem,
    })),
  ].filter(({ problem }) => problem !== '');
}

function describeFailure({ place, problem, hasLoginFailed }: Failure): string {
  const advice =
    hasLoginFailed || ofOpenSsl.test(problem)
      ? `see ${page}`
      : 'check that etcd runs there, that its security group allows the new instances, and the setting vpcId';
  return `${place} does not answer (${problem}): ${advice}`;
}
