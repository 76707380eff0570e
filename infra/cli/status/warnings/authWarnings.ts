/**
 * Finds where clients have other access than the settings suggest, and whether the users are near their limit. The
 * cluster works, so the exit code stays. Pure.
 */
import { acceptanceAdvice, waysToAcceptance } from '#model/users/differences.ts';
import { listRoleBypasses } from '#model/versions/roleBypasses.ts';
import { isSupported } from '#model/versions/versions.ts';
import type { Description } from '../../../../agent/protocol.ts';
import { type StatusFacts, toWarning, type Warning } from '../facts.ts';

const leftOn = toWarning(
  'auth-still-on',
  'auth is still on, although a rollback or a deployment has removed the setting auth or the last user. etcd rejects clients without a user, and gateway clients without a password. Deploy "auth": false to turn it off, or true to keep it',
);

export function authWarnings({
  access,
  group,
  hadAuthSetting,
  userTrust,
}: Pick<StatusFacts, 'access' | 'group' | 'hadAuthSetting' | 'userTrust'>): readonly Warning[] {
  const agents = group.instances.flatMap(({ agent }) => agent ?? []);
  if (access?.auth !== true && !agents.some(({ auth }) => auth?.enabled)) return [];
  return [
    ...(hadAuthSetting ? [leftOn] : []),
    ...ofV2(agents),
    ...ofReleases(agents),
    ...ofInherited(userTrust?.inherited ?? null),
    ...(userTrust?.nearLimits ?? []).map((text) => toWarning('auth-limits', text)),
  ];
}

function ofInherited(summary: string | null): readonly Warning[] {
  if (summary === null) return [];
  const text = `auth was on before the agents first recorded the users, so a client may have caused this earlier: ${summary}. ${acceptanceAdvice}`;
  return [toWarning('users-to-review', { text, ways: waysToAcceptance })];
}

function ofV2(agents: readonly Description[]): readonly Warning[] {
  if (!agents.some(({ auth }) => auth?.servesV2)) return [];
  const text =
    'the members serve the v2 API, which auth does not protect: every client with a certificate can change all v2 keys. Move them to the v3 API, and upgrade to etcd 3.6';
  return [toWarning('auth-limits', text)];
}

function ofReleases(agents: readonly Description[]): readonly Warning[] {
  const versions = new Set(agents.flatMap(({ etcd }) => etcd.version ?? []).filter(isSupported));
  return [...versions].flatMap((version) =>
    listRoleBypasses(version).map(({ fault, fixedIn }) =>
      toWarning('auth-limits', `in etcd ${version}, ${fault}. Upgrade to ${fixedIn} or later`),
    ),
  );
}
