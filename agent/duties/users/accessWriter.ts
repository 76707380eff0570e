/** The writes of one check of the users to the record's item `access`, after which the members restart. */
import { isDeepStrictEqual } from 'node:util';
import { selectFirstNames } from '#model/reports/shortTexts.ts';
import { mostNamedReaders } from '#model/users/lostReaders.ts';
import { type AccessState, exceedsSettings, getManagedUsers, type UserSettings } from '#model/users/openAccess.ts';
import { beginRound, noRounds } from '#model/users/roundsByHand.ts';
import { asStored, type UsersContext } from './authWriter.ts';

export interface AccessWriter {
  /** As the item was read or last written. */
  isAuthOn(): boolean;
  /** Call it before the users change. */
  begin(isAuthOn: boolean): Promise<void>;
  /** Notes that a connection can have more access than the settings give. */
  noteExcess(): Promise<void>;
  /**
   * Notes that an open watch may have lost its right. Call it before the copy of the users that shows this is saved, so
   * that a crash cannot lose the withdrawal.
   * @param users the first ones that have lost a right; empty: unknown
   */
  noteLoss(users: readonly string[]): Promise<void>;
  /** As `noteLoss`, if the agents have not caused it. */
  noteLossByHand(users: readonly string[]): Promise<void>;
  /** Call it once auth is on, and the users match the settings. */
  complete(): Promise<void>;
  /** As `complete`, for a cluster that has served no client yet, and so needs no restart. */
  completeUnserved(): Promise<void>;
  /** Has the members restart for the withdrawals by hand, if their round is due. */
  endWithdrawnByHand(): Promise<void>;
}

export async function openAccessWriter(
  { record, log, clock }: UsersContext,
  settings: UserSettings,
): Promise<AccessWriter> {
  let item = await record.read('access');
  const state = (): AccessState => {
    const { isAuthOn = false, granted, withdrawals = 0, byHand } = item ?? {};
    return { isAuthOn, granted, withdrawals, byHand };
  };
  const getDeclared = () => getManagedUsers(settings) ?? item?.granted ?? {};

  async function save(change: Partial<AccessState>): Promise<void> {
    const next = { ...state(), ...change };
    if (isDeepStrictEqual(asStored(next), asStored(state()))) return;
    if (!(await record.replaceAccess(item, next))) throw new Error('the item access changed during the check');
    item = { ...next, cluster: item?.cluster ?? '', item: 'access', token: (item?.token ?? 0) + 1 };
  }

  async function restartMembers(change: Partial<AccessState>): Promise<void> {
    await save({ ...change, withdrawals: state().withdrawals + 1 });
    log('access was taken back, so the members restart');
  }

  const withoutWaiting = () => item?.byHand && { ...item.byHand, waiting: undefined };
  const noteExcess = () => save({ granted: undefined });

  function noteLossByHand(users: readonly string[]): Promise<void> {
    const { byHand = noRounds } = state();
    const all = new Set([...(byHand.waiting ?? []), ...selectFirstNames(users)]);
    return save({ byHand: { ...byHand, waiting: [...all].slice(0, mostNamedReaders) } });
  }

  return {
    isAuthOn: () => state().isAuthOn,
    begin(isAuthOn) {
      // The round that follows when auth goes on covers all withdrawals before it.
      if (!isAuthOn) return save({ isAuthOn, granted: undefined, byHand: withoutWaiting() });
      return save({ isAuthOn, granted: exceedsSettings(item?.granted, settings) ? item?.granted : getDeclared() });
    },
    noteExcess,
    // What the settings withdraw waits for no round.
    noteLoss: (users) => (exceedsSettings(item?.granted, settings) ? noteExcess() : noteLossByHand(users)),
    noteLossByHand,
    complete() {
      const applied = { isAuthOn: true, granted: getDeclared() };
      return item?.granted === undefined ? restartMembers({ ...applied, byHand: withoutWaiting() }) : save(applied);
    },
    completeUnserved: () => save({ isAuthOn: true, granted: getDeclared(), byHand: withoutWaiting() }),
    async endWithdrawnByHand() {
      const byHand = item?.byHand && beginRound(item.byHand, clock.awsMs());
      if (byHand) await restartMembers({ byHand });
    },
  };
}
