/** The leader's agent keeps the declared users of etcd, and switches auth as the setting `auth` says. */

import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import type { Problem } from '#model/reports/problems.ts';
import { clusterTransport } from '#model/security/transport.ts';
import { listUsers } from '#model/users/authEntries.ts';
import type { AuthRecord } from '#model/users/authRecord.ts';
import { isAuthBinding, whyAuthMustStayOff } from '#model/users/authRequired.ts';
import {
  canDisableAuth,
  listObstaclesToUsers,
  type RunningCluster,
  toNotAppliedProblem,
} from '#model/users/userProblems.ts';
import { createEtcdAuth, type EtcdAuth } from '../../clients/etcd/etcdAuth.ts';
import { readEtcdVersion } from '../../clients/etcd/etcdClient.ts';
import { describeError, fallBackTo } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';
import { readAuthState } from '../runtime/view/authState.ts';
import { type AccessWriter, openAccessWriter } from './accessWriter.ts';
import { type Applied, applyAndEnable, applyAndWait, type SettingsParts } from './applySettings.ts';
import { createAuthWriter } from './authWriter.ts';
import type { UserMemory } from './userCheck.ts';

interface AuthConnection {
  readonly etcd: EtcdAuth;
  /** X.Y.Z */
  readonly clusterVersion: string;
}

interface Checked {
  readonly problems: readonly Problem[];
  /** Returns whether etcd's users, auth and the record's item are still as checked. Absent: nothing is watched. */
  readonly isCurrent?: () => Promise<boolean>;
}

/** Finds new passwords, and without auth also changes by hand. */
const checkEveryMs = 60_000;
const retryEveryMs = 10_000;
/** A move of the leadership or a restart fails single checks. */
const reportedFailures = 3;
const versionTimeoutMs = 3_000;

/**
 * Returns the round of the duty. Changed settings and a new leadership are checked at once. Each round also asks etcd
 * whether auth is on, and while it is, whether the users have changed.
 * @param readIsAuthOn returns null if that is unknown. Unlike `EtcdAuth.status`, it adds no entry to etcd's log
 */
export function createUserKeeping(
  context: AgentContext,
  connect: () => Promise<AuthConnection> = () => connectTo(context.identity.address),
  readIsAuthOn: () => Promise<boolean | null> = async () => (await readAuthState(context))?.enabled ?? null,
): (leads: boolean) => Promise<void> {
  const { record, reports, clock } = context;
  let last: { readonly settings: string; readonly nextAtMs: number; readonly checked?: Checked } | null = null;
  let failures = 0;
  let memory: UserMemory = {};

  async function round(leads: boolean): Promise<void> {
    const settings = leads ? await record.read('settings') : null;
    if (settings === null) {
      last = null;
      memory = {};
      failures = 0;
      return reports.set('users', []);
    }
    if (!(await isDue(settings))) return;
    const text = JSON.stringify(settings);
    last = { settings: text, nextAtMs: clock.monotonicMs() + retryEveryMs };
    try {
      const checked = await check(settings);
      reports.set('users', checked.problems);
      failures = 0;
      // Only the operator ends that problem, with a change that `isCurrent` notices.
      const isSettled = checked.problems.every(({ heading }) => heading === 'users-differ');
      last = { settings: text, nextAtMs: clock.monotonicMs() + (isSettled ? checkEveryMs : retryEveryMs), checked };
    } catch (error) {
      if (++failures >= reportedFailures && isDeclared(settings))
        reports.set('users', [toNotAppliedProblem(describeError(error))]);
      throw error;
    }
  }

  async function isDue(settings: ClusterSettings): Promise<boolean> {
    if (last?.settings !== JSON.stringify(settings) || clock.monotonicMs() >= last.nextAtMs) return true;
    const { isCurrent } = last.checked ?? {};
    // After a read that fails, the check reports the reason.
    return isCurrent === undefined ? settings.auth === true : !(await isCurrent().catch(fallBackTo(false)));
  }

  async function check(settings: ClusterSettings): Promise<Checked> {
    const [item, access, isOn] = await Promise.all([
      record.readAuth(),
      openAccessWriter(context, settings),
      readIsAuthOn(),
    ]);
    await access.begin(isOn ?? access.isAuthOn());
    const hasWork = isDeclared(settings) || item?.noted !== undefined || access.isAuthOn();
    // Also after a failure: the agents' own changes can fail for a long time.
    const checked = hasWork
      ? await applySettings(settings, item, access).finally(access.endWithdrawnByHand)
      : { problems: [] };
    if (settings.auth !== undefined) return checked;
    // The operator can turn auth on by hand, and a restore must know that.
    const isUnswitched = async () => (await readIsAuthOn()) !== !access.isAuthOn();
    return { isCurrent: isUnswitched, ...checked };
  }

  async function applySettings(
    settings: ClusterSettings,
    item: AuthRecord | null,
    access: AccessWriter,
  ): Promise<Checked> {
    const { users, auth } = settings;
    const [{ etcd, clusterVersion }, bootstrap, transport, adoption] = await Promise.all([
      connect(),
      record.read('bootstrap'),
      record.read('transport'),
      record.read('adoption'),
    ]);
    const cluster = { clusterVersion, transport: clusterTransport(bootstrap, transport), adoption };
    const writer = createAuthWriter(context, etcd, settings, item);
    const parts = { context, etcd, settings, memory, writer, access };
    // First, since the same deployment may remove the users that clients need while auth is on.
    if (auth === false) await disableAuth(parts, cluster);
    if (auth === false && users === undefined) return { problems: [] };

    const binding = { settings, auth: item, bootstrap };
    async function readObstacle(): Promise<string | null> {
      const [transport, upgrade, lock] = await Promise.all([
        record.read('transport'),
        record.read('upgrade'),
        record.read('lock'),
      ]);
      return whyAuthMustStayOff({
        ...binding,
        transport,
        upgrade,
        lock,
        version: clusterVersion,
        nowMs: clock.awsMs(),
      });
    }
    const unfit = listObstaclesToUsers(cluster);
    const mustEnable = isAuthBinding(binding) && (unfit.length === 0 || (await readObstacle()) === null);
    // A new cluster gets its names only once auth is on (dns/afterAuth.ts).
    const complete = mustEnable && item?.hasBeenOn === undefined ? access.completeUnserved : access.complete;
    if (!mustEnable && unfit.length > 0) return reportUnfit(settings, unfit, access);
    const applied = await (mustEnable ? applyAndEnable(parts, readObstacle) : applyAndWait(parts));
    await (applied.status.enabled ? complete() : access.begin(false));
    return addWatch(parts, applied);
  }

  return round;
}

/** The agents change no user of such a cluster, but auth can be on by hand. */
async function reportUnfit(
  { users = {}, auth }: ClusterSettings,
  unfit: readonly Problem[],
  access: AccessWriter,
): Promise<Checked> {
  if (access.isAuthOn()) await access.complete();
  return { problems: auth === true || Object.keys(users).length > 0 ? unfit : [] };
}

const isDeclared = ({ users, auth }: ClusterSettings): boolean => users !== undefined || auth !== undefined;

async function connectTo(address: string): Promise<AuthConnection> {
  const { server: version, cluster: clusterVersion } = await readEtcdVersion(address, versionTimeoutMs);
  if (clusterVersion === null) throw new Error('etcd has no cluster version yet');
  return { etcd: createEtcdAuth({ address, version }), clusterVersion };
}

/** The next `"auth": true` is a first time again. The names of deleted users are free for the operator meanwhile. */
async function disableAuth({ etcd, writer }: SettingsParts, cluster: RunningCluster): Promise<void> {
  const { created, noted } = writer.state();
  const existing = noted === undefined ? created : listUsers(noted.entries);
  await writer.save({ hasBeenOn: false, created: created.filter((user) => existing.includes(user)) });
  if (canDisableAuth(cluster) && (await etcd.status()).enabled) await writer.switchAuth(false);
}

function addWatch({ context, etcd, writer, settings }: SettingsParts, { problems, status }: Applied): Checked {
  if (settings.auth !== true && writer.state().noted === undefined) return { problems };
  async function isCurrent(): Promise<boolean> {
    const [{ enabled, revision }, item] = await Promise.all([etcd.status(), context.record.readAuth()]);
    return enabled === status.enabled && revision === status.revision && item?.token === writer.token();
  }
  return { problems, isCurrent };
}
