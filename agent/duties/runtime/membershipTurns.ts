/**
 * Allows one membership change at a time in the whole cluster. An agent takes the turn in the record, checks the
 * cluster again, makes one change, and releases the turn. Clocks of other machines are not trusted: an agent takes over
 * an expired turn only after it has seen it unchanged for its full duration on its own monotonic clock.
 */

import type { AddedMember, MembershipTurn, OutsideMembers } from '#model/record/record.ts';
import { EtcdRefusal } from '../../clients/etcd/etcdMembership.ts';
import { describeError, fallBackTo } from '../../host/errors.ts';
import type { AgentBasics } from './basics.ts';

export interface TurnInHand {
  /**
   * Must be called right before each change.
   * @throws Error if the turn may have expired
   */
  check(): void;
  /**
   * Restarts the turn's duration.
   * @throws Error if another agent has taken the turn, or the record does not answer
   */
  renew(): Promise<void>;
}

/** What other agents have to know while the work runs. */
export interface TurnNotes {
  /** The instance that the work adds. Recorded first, so that a crash leaves no member of unknown origin. */
  readonly newMember?: AddedMember;
  /** Voters that stay if the work removes the last one of this cluster; null: there are none. */
  readonly outside?: OutsideMembers | null;
  /** The work restarts this agent's member: the leader's agent keeps it out of the client DNS records. */
  readonly drains?: boolean;
}

export interface MembershipTurns {
  /**
   * Runs the work while this agent has the turn.
   * @returns the result, or `busy` if another agent has the turn
   * @throws Error if the record cannot be read or written, or the work failed
   */
  take<T>(purpose: string, work: (turn: TurnInHand) => Promise<Done<T>>, notes?: TurnNotes): Promise<Taken<T>>;
  /** Resolves when all turns that this agent has requested so far have ended. */
  settled(): Promise<void>;
  /** @throws Error as `take` */
  state(): Promise<TurnState>;
}

export interface TurnState {
  /** Milliseconds since the last membership change by any agent. */
  readonly sinceChangeMs: number;
  readonly newMember: AddedMember | null;
  readonly outside: OutsideMembers | null;
  /** Instance whose member is being restarted; null: none. */
  readonly drained: string | null;
}

export interface Done<T> {
  /** Whether the membership was changed. */
  readonly changed: boolean;
  readonly result: T;
}

export type Taken<T> = { readonly busy: null; readonly result: T } | { readonly busy: string };

/** Duration of a turn in milliseconds, and how much of it must be left to begin a change. */
export const turnMs = 30_000;
const marginMs = 10_000;

export function createMembershipTurns({ identity, record, clock }: AgentBasics): MembershipTurns {
  const { instanceId } = identity;
  const { monotonicMs } = clock;
  /** The turn in the record, and when this agent first read it. */
  let watchedTurn: { readonly token: number; readonly atMs: number } | null = null;
  /** The last change in the record, and when this agent first read it. */
  let watchedChange: { readonly changedAtMs: number; readonly atMs: number } | null = null;
  let queue: Promise<unknown> = Promise.resolve();

  function noteTurn(turn: MembershipTurn | null): void {
    if (turn === null) return;
    if (watchedTurn?.token !== turn.token) watchedTurn = { token: turn.token, atMs: monotonicMs() };
    const { changedAtMs } = turn;
    if (changedAtMs !== undefined && watchedChange?.changedAtMs !== changedAtMs)
      watchedChange = { changedAtMs, atMs: monotonicMs() };
  }

  async function read(): Promise<MembershipTurn | null> {
    const turn = await record.read('membership');
    noteTurn(turn);
    return turn;
  }

  function hasRunOut(): boolean {
    return monotonicMs() - (watchedTurn?.atMs ?? monotonicMs()) >= turnMs;
  }

  function findBusyReason(turn: MembershipTurn | null): string | null {
    if (turn?.holder === undefined || turn.holder === instanceId) return null;
    return hasRunOut() ? null : `${turn.holder} is changing the membership (${turn.purpose})`;
  }

  async function take<T>(
    purpose: string,
    work: (turn: TurnInHand) => Promise<Done<T>>,
    { drains, ...notes }: TurnNotes = {},
  ): Promise<Taken<T>> {
    const before = await read();
    const busy = findBusyReason(before);
    if (busy !== null) return { busy };
    if (before?.holder !== undefined) await auditUnknownOutcome(before, 'its holder did not release it');
    const lastingFields = pickLastingFields({ ...before, ...notes });
    let takenAtMs = monotonicMs();
    const buildTurn = (token: number) => ({
      holder: instanceId,
      purpose,
      token,
      untilMs: clock.awsMs() + turnMs,
      ...lastingFields,
      ...(drains && { drains }),
    });
    let ownTurn = buildTurn((before?.token ?? 0) + 1);
    if (!(await record.replaceTurn(before, ownTurn))) return { busy: 'another agent took the turn first' };
    noteTurn(addKey(ownTurn));
    const renew = async () => {
      const renewedAtMs = monotonicMs();
      const next = buildTurn(ownTurn.token + 1);
      if (!(await record.replaceTurn(addKey(ownTurn), next)))
        throw new Error('another agent has taken the turn to change the membership');
      ownTurn = next;
      takenAtMs = renewedAtMs;
      noteTurn(addKey(ownTurn));
    };
    const release = async (changed: boolean) => {
      const { token } = ownTurn;
      // If no instance was added, the note about the previous one stays.
      const { newMember: _, ...known } = notes;
      const after = changed
        ? { token, ...lastingFields, changedAtMs: clock.awsMs() }
        : { token, ...pickLastingFields({ ...before, ...known }) };
      // If this fails, the turn expires.
      await record.replaceTurn(addKey(ownTurn), after).catch(fallBackTo(false));
    };
    try {
      const { changed, result } = await work({ check: () => requireTimeLeft(monotonicMs() - takenAtMs), renew });
      await release(changed);
      return { busy: null, result };
    } catch (error) {
      // Otherwise each failed attempt of a new member would count as a change. That would delay the replacement of the
      // damaged member that makes etcd refuse.
      if (error instanceof EtcdRefusal) {
        await release(false);
        throw error;
      }
      // A change without a response may have been made. If the audit entry cannot be written, the turn stays, and the
      // next holder writes it.
      const isAudited = await auditUnknownOutcome(ownTurn, describeError(error)).then(() => true, fallBackTo(false));
      if (isAudited) await release(true);
      throw error;
    }
  }

  /** Writes an audit entry, so that the trail contains every attempted change. */
  function auditUnknownOutcome(
    { holder, purpose, token, newMember }: Omit<MembershipTurn, 'cluster' | 'item'>,
    why: string,
  ) {
    const what = `outcome unknown: the turn of ${holder} (${purpose}) ended without a report of what it changed`;
    return record.audit({ what, why, before: { holder, purpose, token, newMember } });
  }

  return {
    take(purpose, work, notes) {
      const mine = queue.then(() => take(purpose, work, notes));
      queue = mine.catch(() => undefined);
      return mine;
    },
    settled: () => queue.then(() => undefined),
    async state() {
      const { changedAtMs, newMember = null, outside = null, holder = null, drains } = (await read()) ?? {};
      return {
        sinceChangeMs: measureSinceChangeMs(changedAtMs),
        newMember,
        outside,
        drained: drains && !hasRunOut() ? holder : null,
      };
    },
  };

  function measureSinceChangeMs(changedAtMs: number | undefined): number {
    if (changedAtMs === undefined) return Number.POSITIVE_INFINITY;
    // A time stamp from a slower clock makes a change look older. Only the time that this agent has watched itself is
    // reliable.
    const watchedMs = monotonicMs() - (watchedChange?.atMs ?? monotonicMs());
    const byClockMs = clock.awsMs() - changedAtMs;
    return byClockMs > clockToleranceMs ? byClockMs : watchedMs;
  }
}

/** Returns the turn as `read` does. The record sets the key itself. */
function addKey(turn: Omit<MembershipTurn, 'cluster' | 'item'>): MembershipTurn {
  return { cluster: '', item: 'membership', ...turn };
}

/** Returns the fields that stay from one turn to the next. */
function pickLastingFields(
  turn: (TurnNotes & Pick<MembershipTurn, 'changedAtMs'>) | null,
): Pick<MembershipTurn, 'changedAtMs' | 'newMember' | 'outside'> {
  const { changedAtMs, newMember, outside } = turn ?? {};
  return {
    ...(changedAtMs !== undefined && { changedAtMs }),
    ...(newMember && { newMember }),
    ...(outside && { outside }),
  };
}

/** Time stamps use AWS's time, which agents know to a second or two. For older changes that is exact enough. */
const clockToleranceMs = 60_000;

function requireTimeLeft(heldMs: number): void {
  const leftMs = turnMs - heldMs;
  if (leftMs < marginMs)
    throw new Error(`the turn to change the membership has expired (${Math.round(leftMs)} ms are left)`);
}
