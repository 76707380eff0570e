/**
 * The client `app`, which has one valid certificate, and tries to get more than it was given. It sends any request about
 * users that the test's etcd accepts from it, and asks its alias of the signer for both kinds of certificate.
 */
import type { ClientItem } from '#model/record/authorityRecord.ts';
import { queryCertifiedClients } from '#model/security/clientCertificates.ts';
import type { UserChange } from '#model/users/userChanges.ts';
import { partly } from '../../../partly.ts';
import type { Random } from '../../../simulation/machinery/random.ts';
import { type AuthClient, type AuthRig, agentUser, onPrefix } from './authModel.ts';
import type { UsersWorld } from './usersWorld.ts';

export const prefixes = ['/app/', '/shop/', '/extra/'];
const userNames = ['app', 'app', 'shop', 'kube', 'patroni', 'legacy', 'spare', 'root', agentUser];
const roleNames = [
  ...['root', 'root', 'extra', 'spare'],
  ...['created', 'root', 'password', 'creating:legacy', 'creating:app'].map((mark) => `etcd-appliance:${mark}`),
  ...['app', 'shop', 'kube', 'legacy'].map((user) => `etcd-appliance:user:${user}`),
];
const password = 'of-the-client';

/** The signer's items about `app`. */
export function createSigner(world: UsersWorld) {
  const items = new Map<string, object>();
  let serial = 0;
  async function put(...written: (readonly [string, object])[]): Promise<void> {
    for (const [kind, fields] of written) items.set(kind, { item: `named#app#${kind}`, ...fields });
    world.clients = await queryCertifiedClients(async () => partly<ClientItem[]>([...items.values()]), 0);
  }
  return {
    issue(gateway: boolean) {
      const times = { issuedAt: new Date(++serial).toISOString(), notAfter: '2100-01-01T00:00:00.000Z' };
      const certificate = { name: 'app', serial: String(serial), gateway, ...times };
      return put(['newest', certificate], [gateway ? 'gateway' : 'commonName', certificate]);
    },
    dismiss: () => put(['dismissed', { dismissedSerial: String(serial), lastingFor: 'app' }]),
  };
}

export function createUntrustedClient(rig: AuthRig, signer: ReturnType<typeof createSigner>, random: Random) {
  /** The users whose password it has ever set. A restore can bring such a password back. */
  const taken = new Set<string>();

  /** Returns its certificate, and each login that works. */
  async function identities(): Promise<readonly AuthClient[]> {
    const logins = await Promise.all([...taken].map((user) => rig.login(user, password)));
    return [rig.as('app'), ...logins.flatMap((client) => client ?? [])];
  }

  function someChanges(): readonly UserChange[] {
    const [user, role] = [random.pick(userNames), random.pick(roleNames)];
    const permission = onPrefix(random.pick(['READ', 'READWRITE'] as const), random.pick(prefixes));
    const add = [
      { verb: 'addUser', user },
      { verb: 'setPassword', user },
    ] as const;
    return random.pick<readonly UserChange[]>([
      [{ verb: 'setPassword', user }],
      [{ verb: 'grantRole', user: 'app', role }],
      [
        { verb: 'addRole', role },
        { verb: 'grantRole', user, role },
      ],
      [{ verb: 'revokeRole', user, role }],
      [{ verb: 'grantPermission', role, permission }],
      [{ verb: 'revokePermission', role, permission }],
      [{ verb: 'deleteRole', role }],
      [
        { verb: 'deleteRole', role },
        { verb: 'addRole', role },
      ],
      [{ verb: 'deleteUser', user }],
      [{ verb: 'deleteUser', user }, ...add],
      [...add, { verb: 'grantRole', user, role: 'root' }],
    ]);
  }

  return {
    identities,
    /** Makes one attempt. Returns what etcd has accepted. */
    async attempt(): Promise<readonly string[]> {
      if (random.chance(0.1)) return signer.issue(random.chance(0.5)).then(() => ['a certificate']);
      const client = random.pick(await identities());
      const done: string[] = [];
      const send = (what: string, request: Promise<void>) =>
        request.then(
          () => done.push(what),
          () => 0,
        );
      if (random.chance(0.15)) await send('disable', client.switchTo(false));
      for (const change of someChanges()) {
        const name = 'user' in change ? change.user : '';
        const isAccepted = await send(JSON.stringify(change), client.change(change, new Map([[name, password]])));
        if (isAccepted && change.verb === 'setPassword') taken.add(name);
      }
      if (random.chance(0.15)) await send('enable', client.switchTo(true));
      return done;
    },
  };
}
