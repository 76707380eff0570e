/** Lets a duty begin its next round before its time. */

export interface WakeUp {
  /** Ends the current pause of the duty, or its next one. */
  ring(): void;
  /** Resolves when the pause is over, or after `ring`. */
  during(pause: Promise<unknown>): Promise<void>;
}

export function createWakeUp(): WakeUp {
  let next = Promise.withResolvers<void>();
  return {
    ring: () => next.resolve(),
    async during(pause) {
      const current = next;
      void pause.then(() => current.resolve());
      await current.promise;
      next = Promise.withResolvers();
    },
  };
}
