/** The leader's agent keeps the declared users of etcd, and switches auth as the setting `auth` says. */

import type { ClusterSettings } from '#etcd/record/clusterSettings.ts';
import type { Problem } from '#etcd/reports/problems.ts';
import { clusterTransport } from '#etcd/security/transport.ts';
import { type DeclaredUsers, passwordSecretName } from '#etcd/users/declaredUsers.ts';
import {
  isMadeByAgents,
  type PasswordState,
  type UserChange,
  type UserFacts,
  userChanges,
} from '#etcd/users/userChanges.ts';
import { authWaits, notApplied, unfitForUsers, unusedPasswords } from '#etcd/users/userProblems.ts';
import { readPassword } from '../../clients/aws/passwords.ts';
import { type AuthStatus, createEtcdAuth, type EtcdAuth } from '../../clients/etcd/etcdAuth.ts';
import { etcdVersionAt } from '../../clients/etcd/etcdClient.ts';
import type { AgentContext } from '../context.ts';
import { readPauseReason } from '../view/operationLock.ts';

type Passwords = ReadonlyMap<string, string>;

/** Finds changes by hand and new passwords. Each check adds an entry to etcd's log, and so to the archive. */
const checkEveryMs = 60_000;
const retryEveryMs = 10_000;
/** A move of the leadership or a restart fails single checks. */
const reportedFailures = 3;
/** With auth on, etcd rejects a write that it received before the last change of a user, and applies after it. */
const settleMs = 1_000;
const versionTimeoutMs = 3_000;

/** Returns the round of the duty. Changed settings and a new leadership are checked at once. */
export function createUserKeeping(context: AgentContext): (leads: boolean) => Promise<void> {
  const { identity, record, aws, reports, log, clock } = context;
  let last: { readonly settings: string; readonly nextAtMs: number } | null = null;
  let failures = 0;
  /** The facts stay valid while `key` is the same. */
  let known: { readonly key: string; readonly facts: UserFacts } | null = null;

  async function round(leads: boolean): Promise<void> {
    const settings = leads ? await record.readSettings() : null;
    if (settings === null || (settings.users === undefined && settings.auth === undefined)) {
      [last, known, failures] = [null, null, 0];
      return reports.set('users', []);
    }
    const text = JSON.stringify(settings);
    if (last?.settings === text && clock.monotonicMs() < last.nextAtMs) return;
    last = { settings: text, nextAtMs: clock.monotonicMs() + retryEveryMs };
    try {
      const problems = await check(settings);
      reports.set('users', problems);
      failures = 0;
      if (problems.length === 0) last = { settings: text, nextAtMs: clock.monotonicMs() + checkEveryMs };
    } catch (error) {
      if (++failures >= reportedFailures) reports.set('users', [notApplied((error as Error).message)]);
      throw error;
    }
  }

  async function check(settings: ClusterSettings): Promise<readonly Problem[]> {
    const { users: declared = {}, auth } = settings;
    const { server: version, cluster: clusterVersion } = await etcdVersionAt(identity.address, versionTimeoutMs);
    if (clusterVersion === null) throw new Error('etcd has no cluster version yet');
    const transport = clusterTransport(await record.readBootstrap(), await record.readTransport());
    const unfit = unfitForUsers({ clusterVersion, transport, adoption: await record.readAdoption() });
    if (unfit.length > 0) return auth === true || Object.keys(declared).length > 0 ? unfit : [];

    const etcd = createEtcdAuth({ address: identity.address, version });
    const status = await etcd.status();
    // First, since the same deployment may remove the users that clients need while auth is on.
    if (auth === false && status.enabled) {
      const paused = await readPauseReason('switchAuth', record);
      if (paused !== null) return [notApplied(`${paused}. Auth is disabled afterwards`)];
      await switchAuth(etcd, false);
    }
    return settings.users === undefined && auth !== true ? [] : applySettings(etcd, settings, status);
  }

  /** Makes etcd's users those of the settings, and then enables auth if it is wanted. */
  async function applySettings(
    etcd: EtcdAuth,
    settings: ClusterSettings,
    status: AuthStatus,
  ): Promise<readonly Problem[]> {
    const { users: declared = {}, auth } = settings;
    const { passwords, unread } = await readPasswords(declared);
    let facts = await readFacts(etcd, settings, passwords);
    const changes = userChanges(facts);
    if (changes.length > 0) {
      await apply(etcd, changes, passwords);
      facts = await readFacts(etcd, settings, passwords);
      if (userChanges(facts).length > 0) throw new Error("etcd's users still differ after the changes");
    }
    const waits = auth === true && !status.enabled ? await enable(etcd, settings, facts, passwords) : [];
    return [...unread, ...unusedPasswords(facts), ...waits];
  }

  async function readPasswords(declared: DeclaredUsers): Promise<{ passwords: Passwords; unread: Problem[] }> {
    const passwords = new Map<string, string>();
    const unread: Problem[] = [];
    for (const [user, { gateway }] of Object.entries(declared)) {
      if (!gateway) continue;
      const secret = passwordSecretName(identity.cluster, user);
      await readPassword(aws, secret).then(
        (password) => passwords.set(user, password),
        ({ message }: Error) => {
          const text = `the password of the user ${user} is not updated: the secret ${secret} cannot be used: ${message}`;
          unread.push({ text, heading: 'users-not-applied' });
        },
      );
    }
    return { passwords, unread };
  }

  async function readFacts(etcd: EtcdAuth, settings: ClusterSettings, passwords: Passwords): Promise<UserFacts> {
    const { users: declared = {}, auth } = settings;
    const status = await etcd.status();
    const key = JSON.stringify([status, declared, auth, [...passwords]]);
    if (known?.key === key) return known.facts;
    const users = await etcd.readUsers(declared);
    const states = new Map<string, PasswordState>();
    for (const [user, password] of passwords) states.set(user, await stateOf(etcd, status, user, password));
    known = { key, facts: { declared, needsRoot: auth === true, etcd: users, passwords: states } };
    return known.facts;
  }

  /** Returns what auth waits for; empty if it is on now. */
  async function enable(etcd: EtcdAuth, settings: ClusterSettings, facts: UserFacts, passwords: Passwords) {
    const ofSettings = { deployedAt: settings.writtenAt, trustsOldAuthority: settings.adopt?.secretArn !== undefined };
    const readWaits = async () => {
      const clients = await record.readCertifiedClients();
      return authWaits({ ...facts, ...ofSettings, clients, paused: await readPauseReason('switchAuth', record) });
    };
    const waits = await readWaits();
    if (waits.length > 0) return waits;
    // A restore or a new version of a secret may have made them stale, which cannot be tested before auth is on.
    const own = [...passwords.keys()].filter((user) => isMadeByAgents(facts.etcd, user));
    await apply(
      etcd,
      own.map((user) => ({ verb: 'setPassword', user })),
      passwords,
    );
    await clock.sleep(settleMs);
    const since = await readWaits();
    if (since.length === 0) await switchAuth(etcd, true);
    return since;
  }

  async function apply(etcd: EtcdAuth, changes: readonly UserChange[], passwords: Passwords): Promise<void> {
    for (const change of changes) {
      await etcd.change(change, passwords);
      log('users of etcd changed', change);
    }
    if (changes.length > 0) await record.audit({ what: 'users of etcd changed', why: 'the setting users' });
  }

  async function switchAuth(etcd: EtcdAuth, enabled: boolean): Promise<void> {
    await etcd.switchTo(enabled);
    const what = enabled ? 'auth enabled' : 'auth disabled';
    log(what);
    await record.audit({ what, why: `the setting auth is ${enabled}` });
  }

  return round;
}

async function stateOf(etcd: EtcdAuth, status: AuthStatus, user: string, password: string): Promise<PasswordState> {
  if (!status.enabled) return 'untested';
  return (await etcd.accepts(user, password)) ? 'fits' : 'differs';
}
