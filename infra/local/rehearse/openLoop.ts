/** Starts requests at a fixed rate, whether or not the earlier ones have ended, so that a stall does not hide itself. */

export interface OpenLoopOptions {
  /** Milliseconds between two requests. */
  readonly everyMs: number;
  /**
   * A request that is late by more milliseconds is left out, so that a pause of this process causes no burst. Default: no
   * limit.
   */
  readonly longestDelayMs?: number;
  /** For a client that cannot have more requests open. Default: no limit. */
  readonly mostOpen?: number | undefined;
  /** Ends the loop. */
  readonly signal?: AbortSignal;
}

export interface OpenLoop {
  /** Waits for the requests that are open now. */
  settled(): Promise<void>;
  /** Starts no further request, and waits for the open ones. */
  stop(): Promise<void>;
}

/** @param request gets its number, from 0. It has to record its own failure. */
export function startOpenLoop(options: OpenLoopOptions, request: (number: number) => Promise<unknown>): OpenLoop {
  const { everyMs, longestDelayMs = Number.POSITIVE_INFINITY, mostOpen = Number.POSITIVE_INFINITY, signal } = options;
  const open = new Set<Promise<unknown>>();
  let started = 0;
  let dueAtMs = performance.now();
  let timer = setTimeout(startDueRequests, 0);
  signal?.addEventListener('abort', () => clearTimeout(timer));

  /** Goes by the clock, so that a late timer does not lower the rate. */
  function startDueRequests(): void {
    const nowMs = performance.now();
    dueAtMs = Math.max(dueAtMs, nowMs - longestDelayMs);
    for (; dueAtMs <= nowMs && open.size < mostOpen; dueAtMs += everyMs) {
      const ended: Promise<unknown> = request(started++).finally(() => open.delete(ended));
      open.add(ended);
    }
    const isFull = dueAtMs <= nowMs;
    timer = setTimeout(startDueRequests, isFull ? everyMs / 2 : Math.ceil(dueAtMs - nowMs));
  }

  async function settled(): Promise<void> {
    await Promise.all(open);
  }

  return {
    settled,
    stop() {
      clearTimeout(timer);
      return settled();
    },
  };
}
