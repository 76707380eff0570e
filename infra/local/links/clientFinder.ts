/**
 * Finds the instance that opened a connection. All processes connect from 127.0.0.1, so the kernel's socket table
 * identifies them.
 *
 * Without /proc/net/tcp, the client is unknown and counts as local to its target. Links then only affect clients that
 * bind an address of their region.
 */
import { existsSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import type { Found, ToSearch } from './clientSearch.ts';
import type { Ends } from './procNet.ts';

export interface ClientFinder {
  /** File system roots of the instances. */
  setRoots(roots: readonly string[]): void;
  /** @returns root of the instance; null if the process belongs to none or has exited */
  find(ends: Ends): Promise<string | null>;
  close(): Promise<void>;
}

export function createClientFinder(): ClientFinder {
  if (!existsSync('/proc/net/tcp')) return { setRoots() {}, find: async () => null, close: async () => {} };
  const worker = new Worker(new URL('./clientSearch.ts', import.meta.url));
  const waiting = new Map<number, (root: string | null) => void>();
  let last = 0;
  worker.on('message', ({ number, root }: Found) => {
    waiting.get(number)?.(root);
    waiting.delete(number);
  });
  const send = (message: ToSearch) => worker.postMessage(message);
  return {
    setRoots: (roots) => send({ kind: 'roots', roots }),
    find: (ends) =>
      new Promise((resolve) => {
        const number = ++last;
        waiting.set(number, resolve);
        send({ kind: 'find', number, ends });
      }),
    async close() {
      await worker.terminate();
    },
  };
}
