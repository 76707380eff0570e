import type { Clock } from '../../../host/clock.ts';
import type { Observation } from './observe.ts';

export interface SharedObservations {
  /** An observation of the current process, at most half a second old. */
  fresh(): Promise<Observation>;
  /**
   * An observation that is at most a second old, or the last one of the current process if a new one takes longer than
   * `patienceMs`.
   */
  within(patienceMs: number): Promise<Observation>;
}

export const freshMs = 500;
/** Programs may poll the status several times a second. Each observation costs a TLS handshake. */
const statusMs = 1_000;

interface SharedObservation {
  readonly atMs: number;
  readonly answer: Promise<Observation>;
  /** Set once the observation is complete. */
  value: Observation | null;
}

/** @param currentPid observations of an earlier process are never returned for the current one */
export function shareObservations(
  observe: () => Promise<Observation>,
  currentPid: () => number | null,
  clock: Clock,
): SharedObservations {
  let latest: SharedObservation | null = null;
  let last: Observation | null = null;

  function isOfCurrentProcess(observation: Observation): boolean {
    return observation.pid === currentPid();
  }

  function observeOnce(withinMs: number): SharedObservation {
    const young = latest !== null && clock.monotonicMs() - latest.atMs <= withinMs;
    if (latest !== null && young && (latest.value === null || isOfCurrentProcess(latest.value))) return latest;
    const answer = observe();
    const begun: SharedObservation = { atMs: clock.monotonicMs(), answer, value: null };
    answer.then(
      (value) => {
        begun.value = value;
        last = value;
      },
      () => undefined,
    );
    latest = begun;
    return begun;
  }

  return {
    fresh: () => observeOnce(freshMs).answer,
    async within(patienceMs) {
      const { answer } = observeOnce(statusMs);
      const before = last;
      if (before === null || !isOfCurrentProcess(before)) return answer;
      return Promise.race([answer, clock.sleep(patienceMs).then(() => before)]);
    },
  };
}
