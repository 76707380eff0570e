/** Decides whether the agents may change users, and whether auth may be enabled. Pure. */

import { type AdoptionRecord, isMixed } from '../record/adoption.ts';
import { type Finding, toFinding, type Wording } from '../reports/findings.ts';
import type { Problem } from '../reports/problems.ts';
import { summarizeNames } from '../reports/shortTexts.ts';
import { ownProgram, toRun, toStart, type WayOut } from '../reports/wayOut.ts';
import type { CertifiedClient } from '../security/clientCertificates.ts';
import type { ClusterTransport } from '../security/transport.ts';
import { compareVersions } from '../versions/versions.ts';
import { findDeclaration, firstWithUsers } from './declaredUsers.ts';
import { hasName } from './lookups.ts';
import { isMadeByAgents, type UserFacts } from './userChanges.ts';

export interface RunningCluster {
  /** X.Y.Z */
  readonly clusterVersion: string;
  readonly transport: ClusterTransport;
  readonly adoption: AdoptionRecord | null;
}

export function toNotAppliedProblem(reason: Wording): Problem {
  const found = toFinding(reason);
  return { ...found, text: `the settings users and auth are not applied: ${found.text}`, heading: 'users-not-applied' };
}

/** Returns why this cluster cannot have declared users; empty if it can. */
export function listObstaclesToUsers({ clusterVersion, transport, adoption }: RunningCluster): readonly Problem[] {
  const isSecure = transport.settled === 'tls' && !transport.moving;
  const toTls = [toStart('accept only TLS', 'MigrateToTls', { to: 'tls' })];
  return [
    ...(isSecure ? [] : [{ text: 'the cluster accepts clients without TLS', ways: toTls }]),
    ...(compareVersions(clusterVersion, firstWithUsers) < 0
      ? [`the cluster version is ${clusterVersion}. Upgrade to etcd 3.5 or later`]
      : []),
    ...(isMixed(adoption) ? ['the cluster has members of the adopted one. Complete the adoption'] : []),
  ].map(toNotAppliedProblem);
}

/** Returns whether the agents can disable auth, also in a cluster that cannot have declared users. */
export function canDisableAuth({ clusterVersion, transport, adoption }: RunningCluster): boolean {
  return transport.settled !== 'plain' && compareVersions(clusterVersion, firstWithUsers) >= 0 && !isMixed(adoption);
}

/** Returns a problem for each gateway user that was made by hand and has another password than its secret. */
export function listUnusedPasswords({ etcd, passwords }: UserFacts): readonly Problem[] {
  return [...passwords]
    .filter(([user, state]) => state === 'differs' && !isMadeByAgents(etcd, user))
    .map(([user]) => ({
      text: `the user ${user} was made by hand and keeps its password, which is not the one in its secret. Put its password into the secret, or delete the user`,
      heading: 'users-not-applied',
    }));
}

export interface AuthFacts extends UserFacts {
  readonly clients: readonly CertifiedClient[];
  /** Time of the last deployment that changed a setting, ISO 8601. */
  readonly deployedAt: string;
  /** Why the lock pauses a change of auth; null: it does not. */
  readonly paused: string | null;
  /** Whether members accept certificates of an adopted cluster's CA, of which there is no record. */
  readonly trustsOldAuthority: boolean;
}

const toDismiss = (goal: string) => toRun(goal, ownProgram, 'client-certificate', '--dismiss', 'NAME');
const toConfirm = { ...toDismiss('confirm a user'), remark: 'Renew its certificate once auth is on' };

/** Returns what auth waits for the first time, once all users match; empty if no known client would be locked out. */
export function listObstaclesToAuth(facts: AuthFacts): readonly Problem[] {
  const { declared, etcd, passwords, clients, deployedAt, paused, trustsOldAuthority } = facts;
  const isGateway = (name: string) => findDeclaration(declared, name)?.gateway === true;
  const valid = clients.filter(
    (one) => !one.dismissed && !one.dismissedForAuth && (one.validWithCommonName || one.validForGateway),
  );
  const describeClients = (
    those: readonly { name: string }[],
    what: string,
    remedy: string,
    ...ways: WayOut[]
  ): Finding[] =>
    those.length === 0 ? [] : [{ text: `${what}: ${summarizeNames(those.map(({ name }) => name))}. ${remedy}`, ways }];
  return [
    ...describeClients(
      valid.filter(({ name }) => !hasName(etcd.users, name)),
      'valid client certificates have no user',
      'Add each to the setting users, or dismiss it',
      toDismiss('dismiss a client'),
    ),
    ...describeClients(
      valid.filter(({ name, gateway }) => isGateway(name) && !gateway),
      'the gateway would reject the common name in the certificates of gateway users',
      'Give each a new certificate',
      toRun('renew a certificate', ownProgram, 'client-certificate', '--name', 'NAME', '--renew'),
    ),
    // A renewal does not show that all clients of that name have loaded it. A later deployment is the operator's word.
    ...describeClients(
      valid.filter(
        (one) => isGateway(one.name) && one.gateway && one.validWithCommonName && (one.issuedAt ?? '') > deployedAt,
      ),
      'gateway users may still use an older certificate with a common name',
      'Once their clients use the new certificate and the password, confirm each user',
      toConfirm,
    ),
    ...describeClients(
      valid.filter(({ name }) => isGateway(name) && hasName(etcd.users, name) && !isMadeByAgents(etcd, name)),
      'gateway users were made by hand, and may have another password than their secret',
      'Delete each user, so that it gets that password. If its clients have its own password, confirm each user',
      toConfirm,
    ),
    ...describeClients(
      valid.filter(({ name, gateway }) => gateway && !isGateway(name) && isMadeByAgents(etcd, name)),
      'clients with a certificate for the gateway have no password',
      'Set "gateway": true for each in the setting users',
    ),
    ...describeClients(
      Object.keys(declared).flatMap((name) => (isGateway(name) && !passwords.has(name) ? [{ name }] : [])),
      'the passwords of gateway users are unknown',
      'Fix their secrets',
    ),
    ...(trustsOldAuthority
      ? ["clients of the adopted cluster's CA are unknown. Remove adopt.secretArn, or run etcdctl auth enable"]
      : []),
    ...(paused === null ? [] : [`${paused}. Auth is enabled afterwards`]),
  ]
    .map(toFinding)
    .map((found) => ({ ...found, text: `auth is still off: ${found.text}`, heading: 'auth-waits' }));
}
