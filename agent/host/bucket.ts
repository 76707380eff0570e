/** The cluster's bucket, as the code on a host uses it. */
import type { Readable } from 'node:stream';
import type { Aws } from '../clients/aws/aws.ts';

/** Returns an object of the cluster's bucket; null if it does not exist. */
export type Download = (key: string, timeoutMs: number) => Promise<Readable | null>;

export type Upload = (
  key: string,
  content: AsyncIterable<Buffer>,
  metadata: Readonly<Record<string, string>>,
  timeoutMs: number,
  lockedUntil?: string,
) => ReturnType<Aws['putObject']>;
