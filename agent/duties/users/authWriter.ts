/** The writes of one check of the users: to etcd, and to the record's item `auth`. */
import { isDeepStrictEqual } from 'node:util';
import type { AuthRecord, AuthState } from '#model/users/authRecord.ts';
import type { UserSettings } from '#model/users/openAccess.ts';
import type { UserChange } from '#model/users/userChanges.ts';
import { needsBackup } from '#model/users/userLimits.ts';
import type { EtcdAuth } from '../../clients/etcd/etcdAuth.ts';
import type { AgentBasics } from '../runtime/basics.ts';

export type UsersContext = Pick<AgentBasics, 'identity' | 'record' | 'aws' | 'log' | 'clock'>;

export interface AuthWriter {
  /** The item as it was read or last written. */
  state(): AuthState;
  /** 0 while the item does not exist. */
  token(): number;
  /** Replaces the item, unless it is the same. Throws if someone else has written it. */
  save(next: AuthState): Promise<void>;
  change(change: UserChange, passwords: ReadonlyMap<string, string>): Promise<void>;
  switchAuth(enabled: boolean): Promise<void>;
}

/** Far less than the time after which another agent takes over. */
const confirmEveryMs = 2_000;

/**
 * An agent can hang while another one takes over and applies newer settings. So each write needs a recent read of
 * the record that shows the same settings and the same item.
 */
export function createAuthWriter(
  { record, log, clock }: UsersContext,
  etcd: EtcdAuth,
  settings: UserSettings,
  read: AuthRecord | null,
): AuthWriter {
  let item = read;
  let confirmedAtMs = Number.NEGATIVE_INFINITY;
  const overtaken = () => new Error('the settings or the item auth changed during the check of the users');

  async function confirm(): Promise<void> {
    for (let tries = 0; clock.monotonicMs() - confirmedAtMs > confirmEveryMs; tries++) {
      if (tries === 3) throw new Error('the DynamoDB table answers too slowly to change the users');
      const startMs = clock.monotonicMs();
      const [currentSettings, auth] = await Promise.all([record.read('settings'), record.readAuth()]);
      const isSame =
        currentSettings?.auth === settings.auth && isDeepStrictEqual(currentSettings?.users, settings.users);
      if (!isSame || auth?.token !== item?.token) throw overtaken();
      confirmedAtMs = startMs;
    }
  }

  function state(): AuthState {
    const { hasBeenOn, created = [], noted, distrust, accepted } = item ?? {};
    return { hasBeenOn, created, noted, distrust, accepted };
  }

  async function save(next: AuthState): Promise<void> {
    if (isDeepStrictEqual(asStored(next), asStored(state()))) return;
    await confirm();
    if (next.noted !== undefined && needsBackup(item?.noted, next.noted)) await record.requestBackup(clock.awsMs());
    if (!(await record.replaceAuth(item, next))) throw overtaken();
    item = { ...next, cluster: item?.cluster ?? '', item: 'auth', token: (item?.token ?? 0) + 1 };
  }

  return {
    state,
    save,
    token: () => item?.token ?? 0,
    async change(change, passwords) {
      if (change.verb === 'addUser')
        await save({ ...state(), created: [...new Set([...state().created, change.user])] });
      await confirm();
      await etcd.change(change, passwords);
      log('users of etcd changed', change);
    },
    async switchAuth(enabled) {
      confirmedAtMs = Number.NEGATIVE_INFINITY;
      await confirm();
      await etcd.switchTo(enabled);
      const what = enabled ? 'auth enabled' : 'auth disabled';
      log(what);
      await record.audit({
        what,
        why: settings.auth === undefined ? 'it was on before' : `the setting auth is ${enabled}`,
      });
    },
  };
}

/** The table stores no field that is undefined. */
export function asStored(state: object): unknown {
  return JSON.parse(JSON.stringify(state));
}
