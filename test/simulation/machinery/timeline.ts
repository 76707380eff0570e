/** Virtual time: runs events in order, as fast as possible. */
import { threadsAreBusy } from './node/threads.ts';

/** When a simulation begins: epoch milliseconds. */
export const epochMs = Date.parse('2026-01-01T00:00:00Z');

export interface Timeline {
  readonly nowMs: number;
  /** How far all calendars were set ahead. Timers and monotonic clocks do not notice it. */
  skippedMs: number;
  /** @param isCancelled such an event costs nothing. Most timeouts of requests never expire */
  after(delayMs: number, work: () => void, isCancelled?: () => boolean): void;
  /**
   * Runs until this time, or until `ended` returns true. `ended` is checked after each event and its immediate
   * consequences.
   */
  run(untilMs: number, ended: () => boolean): Promise<void>;
}

interface Event {
  readonly atMs: number;
  /** Events at the same time run in the order of their creation. */
  readonly order: number;
  readonly work: () => void;
  readonly isCancelled: (() => boolean) | undefined;
}

/** @param threads whether the work uses Node's threads, such as for files: time stands still until they are done */
export function createTimeline({ threads = false } = {}): Timeline {
  /** A binary heap with the next event first. */
  const heap: Event[] = [];
  let nowMs = 0;
  let order = 0;

  function push(event: Event): void {
    let at = heap.push(event) - 1;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!isBefore(event, heap[parent] as Event)) break;
      heap[at] = heap[parent] as Event;
      at = parent;
    }
    heap[at] = event;
  }

  function pop(): Event | undefined {
    const first = heap[0];
    const last = heap.pop();
    if (first === undefined || last === undefined || heap.length === 0) return first;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1] as Event, heap[child] as Event)) child++;
      if (!isBefore(heap[child] as Event, last)) break;
      heap[at] = heap[child] as Event;
      at = child;
    }
    heap[at] = last;
    return first;
  }

  return {
    skippedMs: 0,
    get nowMs() {
      return nowMs;
    },
    after(delayMs, work, isCancelled) {
      push({ atMs: nowMs + Math.max(0, delayMs), order: order++, work, isCancelled });
    },
    async run(untilMs, ended) {
      await allThatFollows(threads);
      while (heap[0] !== undefined && heap[0].atMs <= untilMs) {
        const event = pop() as Event;
        if (event.isCancelled?.()) continue;
        nowMs = event.atMs;
        event.work();
        await allThatFollows(threads);
        if (ended()) return;
      }
      nowMs = Math.max(nowMs, untilMs);
    },
  };
}

function isBefore(a: Event, b: Event): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}

/** Pending promise callbacks run before `setImmediate`. */
async function allThatFollows(threads: boolean): Promise<void> {
  do await new Promise((resolve) => setImmediate(resolve));
  while (threads && threadsAreBusy());
}
