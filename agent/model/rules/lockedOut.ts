/** Recognizes agents that etcd rejects because auth is on. Such a member may serve clients that have a user. Pure. */

import { clientUrl } from '../dns/addresses.ts';
import type { TransportMode } from '../record/start.ts';
import type { Problem } from '../reports/problems.ts';
import { listHealthReasons } from '../reports/reasons.ts';
import { commonNames } from '../security/certificates.ts';
import { compareVersions } from '../versions/versions.ts';
import type { HealthVerdict } from './health.ts';

export interface AgentState {
  readonly address: string;
  readonly transport: TransportMode;
  readonly health: HealthVerdict;
  readonly etcd: { readonly version: string | null };
}

/** Returns whether this release takes the common name of a client's certificate as its user. */
export const knowsUsersByCertificate = (version: string): boolean => compareVersions(version, '3.2.0') >= 0;

/** Returns the problem with the address at which to fix it; null if etcd rejects none of these agents. */
export function findLockOut(agents: readonly AgentState[]): Problem | null {
  const rejected = agents.find(({ health }) => listHealthReasons(health).some(({ code }) => code === 'authRejected'));
  if (rejected === undefined) return null;
  const url = clientUrl(rejected.address, rejected.transport !== 'plain');
  const text = `the agents have no access: etcd authentication is enabled, but ${explainRejection(rejected)} at ${url}`;
  return { text, heading: 'agents-without-etcd-user' };
}

/** Advises disabling auth only where no user can give the agents access. */
function explainRejection({ transport, etcd: { version } }: AgentState): string {
  if (transport === 'plain') return 'plain HTTP cannot identify them. Disable authentication';
  if (version !== null && !knowsUsersByCertificate(version))
    return `etcd ${version} cannot identify them by their certificate. Disable authentication`;
  return `there is no user for them. Add the user ${commonNames.client} with the role root`;
}
