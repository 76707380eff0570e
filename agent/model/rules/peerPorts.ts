/**
 * Judges the probes of one member's peer port. A follower forwards each lease renewal to that port of the leader
 * (etcdserver: LeaseRenew), while raft also works over connections that the leader has opened. Pure.
 */

/**
 * `open` and `slow`: the port has answered for a while. `failing`: it has not answered the last probe, which a restart
 * can explain. `closed`: it has answered none for a while.
 */
export type PortState = 'open' | 'slow' | 'failing' | 'closed';

/** Times are those of a monotonic clock. */
export interface ProbeHistory {
  readonly sentAtMs: number;
  /** The probes since the last answer. Absent: none. */
  readonly unanswered?: { readonly sinceMs: number; readonly hasFailed: boolean };
  /** Absent: there has been none. */
  readonly answers?: { readonly sinceMs: number; readonly lastAtMs: number; readonly tookMs: number };
}

/** Twice as long as etcd tries to forward a renewal (config: ReqTimeout), so that a slow link is not a closed one. */
export const probeTimeoutMs = 15_000;
/** Every third health check. Each probe costs a TLS handshake. */
const calmEveryMs = 13_000;
const failingAfterMs = 4_000;
const closedAfterMs = 25_000;
/** Shorter than `closedAfterMs`, so that no agent reports a dead member's port as open while another reports it as closed. */
const answerValidMs = 22_000;
/** The same for a member that returns: all agents have probed it again by then. */
const openAfterMs = 15_000;
/** A probe takes two or three round trips. From here on, a read on a new connection can miss the deadline of a view. */
const slowFromMs = 700;

export function isProbeDue(history: ProbeHistory | undefined, nowMs: number): boolean {
  return history === undefined || history.unanswered !== undefined || nowMs - history.sentAtMs >= calmEveryMs;
}

export function withProbe(history: ProbeHistory | undefined, nowMs: number): ProbeHistory {
  return { ...history, sentAtMs: nowMs, unanswered: history?.unanswered ?? { sinceMs: nowMs, hasFailed: false } };
}

/** Probes overlap, so one can fail after a later one was answered. */
export function withFailure(history: ProbeHistory, sentAtMs: number): ProbeHistory {
  const { unanswered } = history;
  if (unanswered === undefined || sentAtMs < unanswered.sinceMs) return history;
  return { ...history, unanswered: { ...unanswered, hasFailed: true } };
}

export function withAnswer(history: ProbeHistory, sentAtMs: number, nowMs: number): ProbeHistory {
  const sinceMs = isFailing(history, nowMs) ? nowMs : (history.answers?.sinceMs ?? nowMs);
  return { sentAtMs: history.sentAtMs, answers: { sinceMs, lastAtMs: nowMs, tookMs: nowMs - sentAtMs } };
}

function isFailing({ unanswered, answers }: ProbeHistory, nowMs: number): boolean {
  const patienceMs = Math.max(failingAfterMs, 2 * (answers?.tookMs ?? 0));
  return unanswered !== undefined && (unanswered.hasFailed || nowMs - unanswered.sinceMs >= patienceMs);
}

/** Returns null if the state is unknown. */
function judgePort(history: ProbeHistory, nowMs: number): PortState | null {
  const { sentAtMs, unanswered, answers } = history;
  // An agent that has stood still has sent no further probes.
  if (unanswered && nowMs - unanswered.sinceMs >= closedAfterMs && sentAtMs - unanswered.sinceMs >= probeTimeoutMs)
    return 'closed';
  if (isFailing(history, nowMs)) return 'failing';
  if (answers === undefined || nowMs - answers.sinceMs < openAfterMs || nowMs - answers.lastAtMs > answerValidMs)
    return null;
  return answers.tookMs >= slowFromMs ? 'slow' : 'open';
}

export interface Prober {
  /** The id of its member. */
  readonly id: string;
  /** When its etcd last answered on the client port, and knew a leader. Null: not since that process started. */
  readonly servedAtMs: number | null;
}

/** Returns whether etcd still serves, long after its peer port last answered. No restart and no hang explains that. */
function servesBehindClosedPort({ unanswered }: ProbeHistory, { servedAtMs }: Prober, nowMs: number): boolean {
  if (unanswered === undefined || servedAtMs === null) return false;
  return servedAtMs - unanswered.sinceMs >= probeTimeoutMs && nowMs - servedAtMs <= answerValidMs;
}

/**
 * Returns the known states by member id. If the prober's etcd answers on none of its ports, the fault may be on its own
 * host, and it calls no port closed. So a member's own port is `closed` only while that member serves.
 */
export function judgePorts(
  histories: ReadonlyMap<string, ProbeHistory>,
  prober: Prober,
  nowMs: number,
): Readonly<Record<string, PortState>> {
  const own = histories.get(prober.id);
  const isSound =
    own !== undefined &&
    ((own.answers !== undefined && !isFailing(own, nowMs)) || servesBehindClosedPort(own, prober, nowMs));
  return Object.fromEntries(
    [...histories].flatMap(([id, history]) => {
      const state = judgePort(history, nowMs);
      return state === null ? [] : [[id, state === 'closed' && !isSound ? 'failing' : state]];
    }),
  );
}
