/** Timers of a simulated process, in virtual time. */
import type { SimulatedProcess } from './machine.ts';

type Run = (...args: readonly unknown[]) => void;

class Timeout {
  readonly #owner: SimulatedProcess;
  readonly #run: () => void;
  readonly #ms: number;
  readonly #repeats: boolean;
  #ended = false;
  #referenced = true;
  /** Number of starts. Only the last one counts. */
  #starts = 0;

  constructor(owner: SimulatedProcess, run: () => void, ms: number, repeats: boolean) {
    this.#owner = owner;
    this.#run = run;
    this.#ms = Math.max(1, Number(ms) || 1);
    this.#repeats = repeats;
    this.refresh();
  }
  refresh(): this {
    if (this.#referenced) this.#owner.timers.add(this);
    const start = ++this.#starts;
    const expire = () => {
      if (this.#repeats) this.refresh();
      else this.close();
      this.#owner.guard(this.#run);
    };
    const isCancelled = () => this.#ended || this.#starts !== start || !this.#owner.alive;
    this.#owner.machine.timeline.after(this.#ms, expire, isCancelled);
    return this;
  }
  close(): this {
    this.#ended = true;
    this.#owner.timers.delete(this);
    return this;
  }
  ref(): this {
    this.#referenced = true;
    if (!this.#ended) this.#owner.timers.add(this);
    return this;
  }
  unref(): this {
    this.#referenced = false;
    this.#owner.timers.delete(this);
    return this;
  }
}

export function timersOf(owner: SimulatedProcess) {
  const begin = (run: Run, ms: number, args: readonly unknown[], repeats: boolean) =>
    new Timeout(owner, () => run(...args), ms, repeats);
  const clear = (timer?: unknown) => {
    if (timer instanceof Timeout) timer.close();
  };
  return {
    setTimeout: (run: Run, ms = 1, ...args: readonly unknown[]) => begin(run, ms, args, false),
    setInterval: (run: Run, ms = 1, ...args: readonly unknown[]) => begin(run, ms, args, true),
    setImmediate: (run: Run, ...args: readonly unknown[]) => setImmediate(() => owner.guard(() => run(...args))),
    clearTimeout: clear,
    clearInterval: clear,
  };
}

/** `setTimeout` of `node:timers/promises`. */
export function sleepOf({ setTimeout }: ReturnType<typeof timersOf>) {
  return (ms = 1, value?: unknown, { signal }: { readonly signal?: AbortSignal } = {}): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const stop = () => reject(Object.assign(new Error('The operation was aborted'), { name: 'AbortError' }));
      if (signal?.aborted) return stop();
      signal?.addEventListener('abort', stop, { once: true });
      setTimeout(() => {
        signal?.removeEventListener('abort', stop);
        resolve(value);
      }, ms);
    });
}
