/** One check of etcd's users: reads them, decides whether they are trusted, changes them, and notes the result. */

import { listEntries } from '#model/users/authEntries.ts';
import type { AuthState, Distrust } from '#model/users/authRecord.ts';
import { findDeclaration } from '#model/users/declaredUsers.ts';
import { selectGrantable, withAcceptance, withNote } from '#model/users/differences.ts';
import {
  type AppliedCounts,
  type CurrentUsers,
  chooseStrongerDistrust,
  countBetween,
  findDistrust,
} from '#model/users/distrust.ts';
import { hasName } from '#model/users/lookups.ts';
import { listLostReaders, mayHideWithdrawal } from '#model/users/lostReaders.ts';
import { endsLogin, type UserSettings } from '#model/users/openAccess.ts';
import { toGrant } from '#model/users/suspension.ts';
import { planPasswordChanges, planUndoChanges } from '#model/users/undoChanges.ts';
import {
  administrators,
  type EtcdUsers,
  isMadeByAgents,
  type PasswordState,
  planForAdministrator,
  planUserChanges,
  type UserChange,
  type UserFacts,
} from '#model/users/userChanges.ts';
import type { AuthStatus, Checkpoint, EtcdAuth } from '../../clients/etcd/etcdAuth.ts';
import type { AccessWriter } from './accessWriter.ts';
import type { AuthWriter, UsersContext } from './authWriter.ts';

interface Reading extends AuthStatus {
  readonly facts: UserFacts;
  readonly counts: AppliedCounts | null;
}

/** What an agent keeps between its checks, while it stays the leader's. */
export interface UserMemory {
  /** Valid while `key` is the same. Each read adds entries to etcd's log, and so to the archive. */
  last?: { readonly key: string; readonly reading: Reading };
  /** The reading that the record notes. */
  noted?: Reading;
  /** The first of the reads that have failed since the last whole one, on the monotonic clock. */
  unreadSinceMs?: number | undefined;
}

export interface CheckParts {
  readonly context: UsersContext;
  readonly etcd: EtcdAuth;
  readonly writer: AuthWriter;
  readonly access: Pick<AccessWriter, 'noteExcess' | 'noteLoss' | 'noteLossByHand'>;
  readonly settings: UserSettings;
  /** By gateway user. */
  readonly passwords: ReadonlyMap<string, string>;
  /** See `identifyLastRestore`. */
  readonly restore: string | undefined;
  readonly memory: UserMemory;
}

export interface UserCheck {
  /**
   * Makes the users match the settings, and notes them if auth is on.
   * @throws Error if they keep changing
   */
  match(): Promise<Reading>;
  /**
   * As `match`, and also replaces the passwords while auth is still off.
   * @param untilMs monotonic; it throws after that
   */
  prepare(untilMs?: number): Promise<void>;
  /** Gives the administrators their access. etcd needs `root` to enable auth, and the agents need theirs afterwards. */
  ensureAdministrators(): Promise<void>;
}

/** Undoing, matching, and granting the noted roles of a user that was added again each take a pass and a read. */
const mostPasses = 10;
const watchAuthEveryMs = 1_000;
/** A single change can spoil one read, but not all those of a minute. */
const longestUnreadMs = 60_000;

export function createUserCheck({
  context,
  etcd,
  writer,
  access,
  settings,
  passwords,
  restore,
  memory,
}: CheckParts): UserCheck {
  const { users: declared = {}, auth } = settings;
  const { state, save } = writer;
  /** The revision of the auth store if only this check has changed it since the last read. */
  let expected: number | null = null;
  const replaced = new Set<string>();
  const keepsNotes = ({ enabled }: AuthStatus) =>
    auth === true || state().noted !== undefined || (enabled && auth !== false);

  /** Thousands of users take seconds to read. If auth goes off meanwhile, the next round must turn it on in time. */
  function createAuthWatch(checkTime: () => void): Checkpoint {
    let watchedAtMs = context.clock.monotonicMs();
    return async () => {
      checkTime();
      if (context.clock.monotonicMs() - watchedAtMs < watchAuthEveryMs) return;
      if (!(await etcd.status()).enabled) throw new Error('a client turned auth off while the users were read');
      watchedAtMs = context.clock.monotonicMs();
    };
  }

  /** Returns null if the users changed meanwhile, so that the reading may mix two revisions. */
  async function read(checkTime: () => void): Promise<Reading | null> {
    const status = await etcd.status();
    const key = JSON.stringify([status, declared, auth, keepsNotes(status), restore, [...passwords]]);
    if (memory.last?.key === key) return memory.last.reading;
    memory.unreadSinceMs ??= context.clock.monotonicMs();
    const checkpoint = status.enabled && auth === true ? createAuthWatch(checkTime) : checkTime;
    const users = await (keepsNotes(status) ? etcd.readAllUsers(checkpoint) : etcd.readUsers(declared));
    const states = new Map<string, PasswordState>();
    for (const [user, password] of passwords) states.set(user, await testPassword(etcd, status, user, password));
    const mayBeNoted = status.enabled && keepsNotes(status);
    const counts = mayBeNoted ? await etcd.countApplied() : null;
    if (mayBeNoted && (await etcd.status()).revision !== status.revision) return null;
    memory.unreadSinceMs = undefined;
    const facts = { declared, needsRoot: auth === true, etcd: users, passwords: states };
    memory.last = { key, reading: { ...status, facts, counts } };
    return memory.last.reading;
  }

  const toCurrentUsers = ({ revision, facts }: Reading): CurrentUsers => ({
    revision,
    entries: listEntries(facts.etcd),
    restore,
  });

  /** Returns whether the record has all that this reading shows, so that a routine check compares no long lists. */
  function isNoted(reading: Reading): boolean {
    const { noted, distrust, accepted } = state();
    return memory.noted === reading && noted?.revision === reading.revision && distrust === undefined && !accepted;
  }

  /** Returns the counts at the record's note; null: unknown. */
  function getNotedCounts(): AppliedCounts | null {
    return memory.noted?.revision === state().noted?.revision ? (memory.noted?.counts ?? null) : null;
  }

  /** Records whether the changes that this check has not made are the operator's. */
  async function judge(reading: Reading): Promise<void> {
    if (isNoted(reading)) return;
    const { noted, distrust, accepted } = state();
    if (!reading.enabled) return save({ ...state(), distrust: 'wasOff', accepted: undefined });
    if (noted === undefined) return judgeFirst(reading);
    const [current, counted] = [toCurrentUsers(reading), getNotedCounts()];
    if (mayHideWithdrawal(noted, current, countBetween('withdrawals', counted, reading.counts)))
      await access.noteLoss([]);
    const disables = countBetween('disables', counted, reading.counts);
    const found = chooseStrongerDistrust(distrust, findDistrust(noted, current, disables));
    if (found !== undefined) return saveDistrust(found);
    if (accepted && reading.revision === noted.revision) await save(withAcceptance(state(), noted));
    // At once, since the agents' own changes can fail for a long time.
    if (reading.revision !== noted.revision) await note(reading, new Set());
  }

  async function saveDistrust(found: Distrust): Promise<void> {
    if (found === 'wasOff') await access.noteExcess();
    // Without the setting, the operator manages auth by hand, so the note no longer proves what was given.
    const distrust = auth !== true && found === 'wasOff' ? 'passwords' : found;
    await save({ ...state(), distrust, accepted: undefined });
  }

  /** Auth that is on by hand does not count for the setting, which still has to wait for its first time. */
  const getStateWithAuthOn = (): AuthState => (auth === true ? { ...state(), hasBeenOn: true } : state());

  /** Without an item, auth has been on since before any agent of this release has looked. */
  async function judgeFirst(reading: Reading): Promise<void> {
    // There is no copy that could show a withdrawal.
    await access.noteLoss([]);
    if (writer.token() > 0) return save({ ...getStateWithAuthOn(), distrust: state().distrust ?? 'passwords' });
    const { noted, ...first } = withNote(getStateWithAuthOn(), toCurrentUsers(reading), new Set());
    return save({ ...first, noted: noted && { ...noted, inherited: true }, distrust: 'rights' });
  }

  async function note(reading: Reading, verified: ReadonlySet<string>): Promise<void> {
    if (isNoted(reading)) return;
    const { accepted, noted, distrust } = state();
    if (distrust === 'wasOff') await access.noteExcess();
    const isSame = noted?.revision === reading.revision;
    const current = toCurrentUsers(reading);
    const lostReaders = listLostReaders(noted?.entries ?? [], current.entries);
    if (lostReaders.length > 0) await access.noteLoss(lostReaders);
    const next = withNote(getStateWithAuthOn(), current, verified);
    await save({ ...next, accepted: isSame ? accepted : undefined });
    memory.noted = reading;
  }

  /** Accepted rights come last, since the other changes can delete their users. */
  function plan(reading: Reading, isAboutToEnable: boolean): readonly UserChange[] {
    const changes = planForSettings(reading, isAboutToEnable);
    const accepted = state().noted?.toGrant;
    if (changes.length > 0 || accepted === undefined) return changes;
    return selectGrantable(accepted, listEntries(reading.facts.etcd)).map(toGrant);
  }

  function planForSettings({ facts, enabled }: Reading, isAboutToEnable: boolean): readonly UserChange[] {
    const { distrust } = state();
    if (auth !== true) return settings.users === undefined ? [] : planUserChanges(facts);
    if (distrust === undefined) return planUserChanges(facts);
    const undoFacts = { ...facts, ...state(), distrust, replaced };
    const undone = planUndoChanges(undoFacts);
    const ofPasswords = enabled || isAboutToEnable ? planPasswordChanges(undoFacts) : [];
    return [...(undone.length > 0 ? undone : planUserChanges(facts)), ...ofPasswords];
  }

  async function apply(changes: readonly UserChange[], checkTime = () => {}): Promise<void> {
    for (const change of changes) {
      checkTime();
      await writer.change(change, passwords);
      if (expected !== null) expected++;
      if (['addUser', 'setPassword', 'discardPassword'].includes(change.verb) && 'user' in change)
        replaced.add(change.user);
    }
    if (changes.length === 0) return;
    const why = auth === true && state().distrust ? 'they may have been changed without auth' : 'the setting users';
    await context.record.audit({ what: 'users of etcd changed', why });
  }

  async function converge(isAboutToEnable: boolean, checkTime = () => {}): Promise<Reading> {
    for (let pass = 0; pass < mostPasses; pass++) {
      const reading = await read(checkTime);
      if (reading === null) continue;
      if (Number(reading.revision) !== expected) {
        replaced.clear();
        if (keepsNotes(reading)) await judge(reading);
      }
      expected = Number(reading.revision);
      const changes = plan(reading, isAboutToEnable);
      if (changes.length === 0) return reading;
      if (changes.some((change) => endsLogin(change, reading.facts))) await access.noteExcess();
      await apply(changes, checkTime);
    }
    throw new Error("etcd's users still differ after the changes: a client may be changing them");
  }

  /** A gateway user of the agents whose secret is unread has its own problem, until its password can be tested. */
  function listVerifiedUsers({ facts }: Reading): ReadonlySet<string> {
    const isTested = (user: string) =>
      facts.passwords.get(user) === 'fits' ||
      (findDeclaration(declared, user)?.gateway && isMadeByAgents(facts.etcd, user));
    return new Set([...replaced, ...facts.etcd.users.filter(isTested)]);
  }

  /** Without a note, the name of a deleted user is free for the operator. */
  function forgetDeleted(users: EtcdUsers): Promise<void> {
    const isOwn = (user: string) => administrators.includes(user) || isMadeByAgents(users, user);
    return save({ ...state(), created: state().created.filter((user) => hasName(users.users, user) && isOwn(user)) });
  }

  /** No copy is saved while a client changes the users without a pause, but its withdrawals must end too. */
  async function noteUnreadLosses(): Promise<void> {
    const nowMs = context.clock.monotonicMs();
    if (nowMs - (memory.unreadSinceMs ?? nowMs) < longestUnreadMs) return;
    const { noted } = state();
    const [{ enabled, revision }, counts] = [await etcd.status(), await etcd.countApplied()];
    if (!enabled || noted === undefined || revision === noted.revision) return;
    if (countBetween('withdrawals', getNotedCounts(), counts) !== 0) await access.noteLossByHand([]);
  }

  return {
    async match() {
      await noteUnreadLosses();
      const reading = await converge(false);
      if (reading.enabled && keepsNotes(reading)) await note(reading, listVerifiedUsers(reading));
      else if (state().noted === undefined) await forgetDeleted(reading.facts.etcd);
      return reading;
    },
    async prepare(untilMs = Number.POSITIVE_INFINITY) {
      await converge(true, () => {
        if (context.clock.monotonicMs() > untilMs) throw new Error('there is no time left');
      });
    },
    async ensureAdministrators() {
      for (const user of administrators) {
        const roles = await etcd.rolesOf(user);
        const rolesOf = new Map([[user, roles ?? []]]);
        // etcd grants the role `root` also if no role has that name.
        await apply(
          planForAdministrator(
            { users: roles ? [user] : [], roles: ['root'], rolesOf, permissionsOf: new Map() },
            user,
          ),
        );
      }
    },
  };
}

async function testPassword(
  etcd: EtcdAuth,
  status: AuthStatus,
  user: string,
  password: string,
): Promise<PasswordState> {
  if (!status.enabled) return 'untested';
  return (await etcd.accepts(user, password)) ? 'fits' : 'differs';
}
