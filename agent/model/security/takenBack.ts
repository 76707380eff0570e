/** Access that was taken back from clients, and when a member restarts to end the connections that have it. Pure. */

/** How often access was taken back from clients, before a start of etcd. */
export interface TakenBack {
  /** As in the item `access`. */
  readonly withdrawals: number;
  /** Number of the last item `revoked#`. */
  readonly revocations: number;
}

export const nothingTakenBack: TakenBack = { withdrawals: 0, revocations: 0 };

const isSame = (a: TakenBack, b: TakenBack) => a.withdrawals === b.withdrawals && a.revocations === b.revocations;

/** What the agent notes of a start of etcd. */
export interface AccessOfStart {
  /** Absent if an agent of 1.4 or earlier has started that etcd, which counts as a start before all withdrawals. */
  readonly takenBack?: TakenBack;
  /** Whether etcd has the flag for the list of revoked certificates. Absent for agents of 2.0. */
  readonly readsList?: boolean;
  /** The last start that has ended access, in epoch milliseconds by AWS's clock. */
  readonly endedAccessAtMs?: number | undefined;
}

/**
 * The least time between two restarts of a member that end access, so that each covers many withdrawals of a series.
 * With the restarts of three members, access still ends within ten minutes.
 */
export const betweenRestartsMs = 4 * 60_000;

/** An agent of 2.0 gives the flag once a certificate is revoked. */
export function readsRevocationList({ readsList, takenBack = nothingTakenBack }: AccessOfStart): boolean {
  return readsList ?? takenBack.revocations > 0;
}

/**
 * Returns whether a member restarts now, because its open connections can have access that was taken back.
 * @param nowMs epoch milliseconds by AWS's clock
 */
export function isRestartDue(start: AccessOfStart, current: TakenBack, nowMs: number): boolean {
  const { takenBack = nothingTakenBack, endedAccessAtMs = 0 } = start;
  // A time from a wrong clock must not hold the restart for days.
  return !isSame(current, takenBack) && Math.abs(nowMs - endedAccessAtMs) >= betweenRestartsMs;
}

/** @param previous null: etcd has not served TLS on this instance */
export function findEndedAccessAtMs(
  previous: AccessOfStart | null,
  takenBack: TakenBack,
  nowMs: number,
): number | undefined {
  if (previous === null) return undefined;
  return isSame(takenBack, previous.takenBack ?? nothingTakenBack) ? previous.endedAccessAtMs : nowMs;
}
