/** Describes auth after a recovery: which users will exist, and which clients are locked out. Pure. */

import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import { summarizeNames } from '#model/reports/shortTexts.ts';
import type { CertifiedClient } from '#model/security/clientCertificates.ts';
import type { AuthState } from '#model/users/authRecord.ts';
import { type AuthRequirementFacts, isAuthBinding, whyAuthMustStayOff } from '#model/users/authRequired.ts';
import { firstWithUsers } from '#model/users/declaredUsers.ts';
import { hasName } from '#model/users/lookups.ts';
import { isOwnUser } from '#model/users/undoChanges.ts';
import { administrators, marks } from '#model/users/userChanges.ts';
import type { Outlook } from './clientEffects.ts';
import type { SnapshotFacts } from './snapshotRules.ts';

export interface RecordedAuth extends Pick<AuthRequirementFacts, 'bootstrap' | 'transport'> {
  readonly settings: Pick<ClusterSettings, 'auth' | 'users'> | null;
  readonly auth: AuthState | null;
  /** null: they could not be read. */
  readonly clients: readonly CertifiedClient[] | null;
}

export interface AuthPlanFacts extends RecordedAuth {
  readonly outlook: Pick<Outlook, 'etcdVersions' | 'users'>;
  /** null: the data is not that of a snapshot file. */
  readonly file: Pick<SnapshotFacts, 'hasAuth'> | null;
}

export interface AuthPlan {
  readonly steps: readonly string[];
  readonly warnings: readonly string[];
}

export function planAuth(facts: AuthPlanFacts): AuthPlan {
  const { settings, file } = facts;
  const fileSteps = file?.hasAuth
    ? ['The file has auth on, and it stays on. Add the user of the agents, with the role root.']
    : [];
  const isWanted = isAuthBinding(facts) || (settings?.auth === true && file?.hasAuth === true);
  const obstacle = isWanted ? findAuthObstacle(facts) : null;
  if (isWanted && obstacle === null) return { steps: [...fileSteps, ...describeUserSteps(facts)], warnings: [] };
  if (obstacle !== null) {
    const warning = `the agents cannot turn auth on or apply the users, because ${obstacle}. Unless the data has auth on, every client has full access, also a removed one, and the alarm AuthNotEnforced fires`;
    return { steps: [...fileSteps, `Warning: ${warning}.`], warnings: [warning] };
  }
  const authOffWarning =
    'Warning: the file has auth off, so the new cluster serves without auth until you, or the setting auth, turn it on.';
  return { steps: file === null || file.hasAuth ? fileSteps : [authOffWarning], warnings: [] };
}

/**
 * Returns why the agents of the new cluster cannot turn auth on, or null. Only the transport and the release count,
 * because the recovery takes the lock from any other operation.
 */
function findAuthObstacle(facts: AuthPlanFacts): string | null {
  const { etcdVersions } = facts.outlook;
  const versions = etcdVersions.length > 0 ? etcdVersions : [firstWithUsers];
  const obstacles = versions.map((version) =>
    whyAuthMustStayOff({ ...facts, upgrade: null, lock: null, version, nowMs: 0 }),
  );
  return obstacles.find((obstacle) => obstacle !== null) ?? null;
}

function describeUserSteps({ settings, auth, outlook, clients }: AuthPlanFacts): readonly string[] {
  const managed = [...Object.keys(settings?.users ?? {}), ...administrators];
  const rolesByUser = outlook.users ?? new Map<string, readonly string[]>();
  const others = [...rolesByUser.keys()].filter((name) => !hasName(managed, name));
  const recorded = { created: auth?.created ?? [], noted: auth?.noted, distrust: 'wasOff' } as const;
  const deleted = others.filter((name) =>
    isOwnUser(recorded, name, rolesByUser.get(name)?.includes(marks.created) === true),
  );
  const byHand = others.filter((name) => !hasName(deleted, name));
  const existing = [...managed, ...byHand];
  const certified = (clients ?? []).filter((one) => one.validWithCommonName || one.validForGateway);
  const lockedOut = new Set([
    ...deleted,
    ...certified.map(({ name }) => name).filter((name) => !hasName(existing, name)),
  ]);
  const areUsersRead = outlook.users !== undefined;
  return [
    `Turn auth on and apply the setting users before a client can connect. These users will exist: ${formatNames(existing)}${areUsersRead ? '' : ', and those of the data that were made by hand'}.`,
    ...(byHand.length === 0
      ? []
      : [
          `These users were made by hand, and get back their roles and passwords of that state: ${formatNames(byHand)}.`,
        ]),
    ...(lockedOut.size === 0
      ? []
      : [
          `These clients will have no user and are locked out${areUsersRead ? '' : ', unless the data has one that was made by hand'}: ${formatNames([...lockedOut])}.`,
        ]),
    ...(clients === null
      ? ['The client certificates could not be read. Every client without a user is locked out.']
      : []),
    ...(clients !== null && lockedOut.size === 0 ? ['No client with a valid certificate is locked out.'] : []),
  ];
}

/** A plan is part of the state of its execution, whose size is limited. */
function formatNames(names: readonly string[]): string {
  return summarizeNames(names.toSorted());
}
