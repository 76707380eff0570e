import type { Readable } from 'node:stream';

/** Returns an object of the cluster's bucket; null if it does not exist. */
export type Download = (key: string, timeoutMs: number) => Promise<Readable | null>;
