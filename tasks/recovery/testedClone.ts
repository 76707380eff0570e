/** Restores the archived state of a clone in this function, before any instance starts with it. */
import { handler as storeRelease } from '../shared/storeRelease.ts';
import { readStateRelease } from './archive.ts';
import { findReplayDifference, replaysQuickly } from './compareReplay.ts';
import type { ReplayDifference } from './decide/replay.ts';
import { type Contents, type StateToRestore, testState } from './restored.ts';

export interface TestedClone {
  readonly contents: Contents;
  readonly difference: ReplayDifference | null;
}

/**
 * A clone can be the way out of a lost region, so it neither waits for a long test nor depends on one.
 * @param until raft index of the last entry; null: all entries
 * @returns null if the state was not tested
 */
export async function testClone(archived: StateToRestore, until: number | null): Promise<TestedClone | null> {
  const state = { ...archived, isOptional: true };
  try {
    if (!(await replaysQuickly(state))) return null;
    await storeRelease({ version: await readStateRelease(state, state.bucket) });
    const contents = await testState(state, until);
    return { contents, difference: await findReplayDifference(state, until, contents.revision) };
  } catch (error) {
    console.warn(`the archived state was not tested: ${(error as Error).message}`);
    return null;
  }
}
