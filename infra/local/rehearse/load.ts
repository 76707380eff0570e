/**
 * An open-loop load: starts a write every few milliseconds, independent of earlier ones, and never retries. It
 * records every result, so that any period can be analysed later. It runs in a thread of its own, so that other work of
 * the process does not distort the measurement.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { TlsIdentity } from '../../../agent/clients/http.ts';

/** The result of one write. Times are in milliseconds since the start of the load. */
export interface Attempt {
  readonly offeredAtMs: number;
  readonly endedAtMs: number;
  readonly acknowledged: boolean;
  /** Why it failed. */
  readonly error?: string;
}

export interface LoadRecord {
  /** Epoch milliseconds. */
  readonly beganAtMs: number;
  /** Milliseconds from the start to the last write. */
  readonly lastedMs: number;
  /** Ordered by their end. */
  readonly attempts: readonly Attempt[];
}

export interface LoadResult {
  readonly offered: number;
  readonly failed: number;
  /** Failed writes whose connection was closed while they were in flight. They may have been committed. */
  readonly cut: number;
  /** Longest time without an acknowledged write in milliseconds, including the time after the last one. */
  readonly longestGapMs: number;
  /** Keys whose write was acknowledged. Each key's value is the key itself. */
  readonly acknowledged: readonly string[];
  readonly record: LoadRecord;
}

/** The members that receive the writes in turn. */
export interface LoadTarget {
  readonly addresses: readonly string[];
  /** IPv4 address of the names in `addresses`, which the resolver of this machine does not know. */
  readonly resolvesTo?: string;
  /** Absent for plain HTTP. */
  readonly identity?: TlsIdentity;
  /** Uses plain HTTP for members that do not support TLS. */
  readonly orPlain?: boolean;
  /** A version whose API is used: v2 below 3.0. */
  readonly version: string;
}

export interface LoadOptions {
  readonly target: LoadTarget;
  /** Milliseconds between two writes. */
  readonly everyMs: number;
}

/** The thread reports its state from time to time. */
export interface LoadState {
  readonly offered: number;
  readonly failed: number;
  /** Includes the current gap. */
  readonly longestGapMs: number;
}

export interface Load {
  /** Changes the target of the next writes. Resolves once the writes to the earlier target have ended. */
  aim(target: LoadTarget): Promise<void>;
  state(): LoadState;
  /** Waits for the pending writes. Further calls return the same result. */
  stop(): Promise<LoadResult>;
}

/** Contains all keys. */
export const loadFolder = 'load';

/** The messages between the two threads. */
export type ToLoad = { readonly target: LoadTarget; readonly aim: number } | { readonly stop: true };
export type FromLoad = { readonly state: LoadState } | { readonly aimed: number } | { readonly result: LoadResult };

export async function startLoad({ target, everyMs }: LoadOptions): Promise<Load> {
  const worker = new Worker(new URL('./loadWorker.ts', import.meta.url), { workerData: { target, everyMs } });
  const send = (message: ToLoad) => worker.postMessage(message);
  const aimed = new Map<number, () => void>();
  let aims = 0;
  let state: LoadState = { offered: 0, failed: 0, longestGapMs: 0 };
  const ended = new Promise<LoadResult>((resolve, reject) => {
    worker.once('error', reject);
    worker.on('message', (message: FromLoad) => {
      if ('state' in message) state = message.state;
      else if ('aimed' in message) aimed.get(message.aimed)?.();
      else resolve(message.result);
    });
  });
  // `stop` returns this rejection to its caller.
  ended.catch(() => undefined);
  // The first state shows that the load has started.
  await Promise.race([once(worker, 'message'), ended]);
  return {
    aim: (next) =>
      new Promise((resolve) => {
        const aim = ++aims;
        aimed.set(aim, resolve);
        send({ target: next, aim });
      }),
    state: () => state,
    stop() {
      send({ stop: true });
      return ended;
    },
  };
}
