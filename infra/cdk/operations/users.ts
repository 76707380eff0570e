/** The declared users of etcd: their property in the settings, their certificate aliases and their passwords. */
import { Annotations, Lazy, Stack } from 'aws-cdk-lib';
import { Grant, type IGrantable, PolicyStatement, type Role } from 'aws-cdk-lib/aws-iam';
import { CfnSecret } from 'aws-cdk-lib/aws-secretsmanager';
import { type DeclaredUser, firstWithUsers, passwordSecretName } from '#model/users/declaredUsers.ts';
import { servesV2Api } from '#model/versions/minors.ts';
import { isOlderMinor } from '#model/versions/versions.ts';
import type { SettingsProperties } from '../../../tasks/deploy/decide/clusterSettings.ts';
import { describeUnlikelyPrefixes } from '../../../tasks/input/unlikelyKeys.ts';
import { namedArn } from '../names.ts';
import type { Settings } from '../settings/settings.ts';
import { idOfClient, isAliasName } from './clientCertificates.ts';
import { acceptFinding, acceptWildcards } from './wildcards.ts';

export interface Users {
  /** The properties of the settings. They include the users that are declared later. */
  readonly properties: Pick<SettingsProperties, 'Users' | 'Auth'>;
  /** Returns whether auth is to be on, by the setting or because users are declared by now. */
  wantsAuth(): boolean;
  /**
   * Declares a user, or adds to its declaration.
   * @param client may read the password, once the user has one
   */
  declare(name: string, user: DeclaredUser, client?: IGrantable): void;
  /** Returns the name of the secret, if this is a gateway user. */
  secretNameOf(name: string): string | undefined;
  /** Lets the agents with this role read the passwords, once there are any. */
  addAgents(role: Role): void;
}

/**
 * @param clientAlias creates the alias that signs certificates with a name
 * @param onDefaultAuth is called once, at the first user, if the setting `auth` is absent
 */
export function createUsers(
  scope: Stack,
  settings: Settings,
  clientAlias: (name: string) => string,
  onDefaultAuth: () => void,
): Users {
  const declared = new Map<string, DeclaredUser>();
  const clients = new Map<string, readonly IGrantable[]>();
  const agents: Role[] = [];
  const getAuth = () => settings.auth ?? (declared.size > 0 || undefined);
  const hasPasswords = () => [...declared.values()].some(({ gateway }) => gateway);
  const secretArn = (user: string, suffix: string, from = scope) =>
    namedArn(from, 'secretsmanager', scope.region, 'secret', `${passwordSecretName(settings.cluster, user)}${suffix}`);

  function grantToAgents(role: Role): void {
    const resources = [secretArn('*', '-??????', Stack.of(role))];
    role.addToPrincipalPolicy(new PolicyStatement({ actions: [readSecret], resources }));
    const reason = 'The agents set the password of every gateway user, and each has a secret.';
    acceptWildcards(role, [{ resource: /^Resource::arn:.*:secret:etcd-[\w-]+\/users\/\*\/password-\?{6}$/, reason }]);
  }

  function useDefaultAuth(): void {
    warnIfV2Served(scope, settings);
    onDefaultAuth();
  }

  function declare(name: string, added: DeclaredUser, client?: IGrantable): void {
    if (getAuth() === undefined) useDefaultAuth();
    for (const warning of describeUnlikelyPrefixes({ [name]: added }))
      Annotations.of(scope).addWarningV2('etcd-appliance:prefix', `etcd-appliance: ${warning}`);
    if (isAliasName(name)) clientAlias(name);
    const before = declared.get(name) ?? {};
    const user = merged(before, added);
    if (user.gateway && !before.gateway) {
      if (!hasPasswords()) agents.forEach(grantToAgents);
      createSecret(scope, settings.cluster, name);
    }
    declared.set(name, user);
    clients.set(name, [...(clients.get(name) ?? []), ...(client ? [client] : [])]);
    // Secrets Manager adds six characters to the name. A reference to the secret could be circular, as for the alias.
    for (const grantee of (user.gateway && clients.get(name)) || [])
      Grant.addToPrincipal({ grantee, actions: [readSecret], resourceArns: [secretArn(name, '-??????')] });
  }

  if (settings.auth !== undefined) warnIfUnfit(scope, settings);
  if (settings.auth === true) warnIfV2Served(scope, settings);
  for (const [name, user] of Object.entries(settings.users ?? {})) declare(name, user);
  const produce = () =>
    settings.users === undefined && declared.size === 0 ? undefined : scope.toJsonString(Object.fromEntries(declared));
  return {
    properties: {
      Users: Lazy.uncachedString({ produce }),
      Auth: Lazy.uncachedString({ produce: () => getAuth()?.toString() }),
    },
    wantsAuth: () => getAuth() === true,
    declare,
    secretNameOf: (name) => (declared.get(name)?.gateway ? passwordSecretName(settings.cluster, name) : undefined),
    addAgents(role) {
      agents.push(role);
      if (hasPasswords()) grantToAgents(role);
    },
  };
}

const readSecret = 'secretsmanager:GetSecretValue';

function merged(a: DeclaredUser, b: DeclaredUser): DeclaredUser {
  const read = [...new Set([...(a.read ?? []), ...(b.read ?? [])])];
  const readWrite = [...new Set([...(a.readWrite ?? []), ...(b.readWrite ?? [])])];
  return {
    ...(read.length > 0 && { read }),
    ...(readWrite.length > 0 && { readWrite }),
    ...((a.root || b.root) && { root: true }),
    ...((a.gateway || b.gateway) && { gateway: true }),
  };
}

/**
 * CloudFormation generates a new password whenever `GenerateSecretString` changes (its reference:
 * AWS::SecretsManager::Secret), so a change of these values would lock out every gateway client.
 */
function createSecret(scope: Stack, cluster: string, username: string): void {
  const secret = new CfnSecret(scope, `${idOfClient(username)}Password`, {
    name: passwordSecretName(cluster, username),
    description: `etcd ${cluster}: password of the user ${username}`,
    generateSecretString: {
      secretStringTemplate: JSON.stringify({ username }),
      generateStringKey: 'password',
      passwordLength: 32,
      // Letters and digits need no quoting in YAML, URLs and shells.
      excludePunctuation: true,
    },
  });
  const reason = 'Clients read the password at their start, so a rotation by schedule would lock them out.';
  acceptFinding(secret, { id: 'AwsSolutions-SMG4', reason });
}

/** Only warns: `tls` and `etcdVersion` describe a new cluster, and operations change a running one. */
function warnIfUnfit(scope: Stack, { tls, etcdVersion }: Settings): void {
  const unfit = [
    ...(tls ? [] : ['tls is false']),
    ...(isOlderMinor(etcdVersion, firstWithUsers) ? [`etcdVersion is ${etcdVersion}`] : []),
  ];
  if (unfit.length > 0)
    Annotations.of(scope).addWarningV2(
      'etcd-appliance:users',
      `The settings users and auth need TLS and etcd 3.5 or later, but ${unfit.join(' and ')}. The agents apply them once the running cluster has both.`,
    );
}

/** Up to 3.5, members keep the v2 API of an older or adopted cluster. Only `status` knows whether they still do. */
function warnIfV2Served(scope: Stack, { etcdVersion, adopt }: Settings): void {
  if (adopt === undefined && !servesV2Api(etcdVersion)) return;
  const origin = adopt === undefined ? `began with etcd ${etcdVersion}` : 'was adopted';
  Annotations.of(scope).addWarningV2(
    'etcd-appliance:v2Api',
    `The setting auth does not protect the v2 API, which a cluster that ${origin} can serve until etcd 3.6. Every client with a certificate can then change all v2 keys. The command status warns while the members serve it (docs/users.md#limits).`,
  );
}
