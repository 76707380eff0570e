/** Hashes the database in a child process, which has Node's compilers and the lowest priority, and frees its memory. */
import type { HashOutcome } from '#model/data/hashRequests.ts';
import { Compacted } from '#model/data/memberData.ts';
import { hashOfDatabase } from '#storage/mvcc/hash.ts';
import { inputOfChild, runChild } from '../../../host/childProcess.ts';
import { describeError } from '../../../host/errors.ts';

interface HashTask {
  readonly database: string;
  readonly revision: number;
}

/** Never throws: a failure is an outcome. */
export type HashFile = (task: HashTask, timeoutMs: number, signal?: AbortSignal) => Promise<HashOutcome>;

export const hashByChild: HashFile = (task, timeoutMs, signal) =>
  runChild(['hash'], JSON.stringify(task), { inBackground: true, timeoutMs, signal })
    .then((output): HashOutcome => JSON.parse(output))
    .catch((error: Error) => ({ state: 'failed', reason: describeError(error) }));

/** Computes the hash that the agent requests on the standard input. */
export async function hashForAgent(): Promise<HashOutcome> {
  const { database, revision } = JSON.parse(await inputOfChild()) as HashTask;
  try {
    return { state: 'hashed', ...(await hashOfDatabase(database, revision)) };
  } catch (error) {
    if (error instanceof Compacted) return { state: 'compacted' };
    throw error;
  }
}
