/** Finds deletions of one client that follow each other closely, which one command undoes. Pure. */
import type { Period } from '../../../../tasks/recovery/history/log.ts';

export interface Burst extends Period {
  readonly client: string;
  /** Number of its requests. */
  readonly deletions: number;
  /** False if clients have no names, so that the command needs none. */
  readonly needsClient: boolean;
}

/** A longer pause ends a burst. */
const longestPauseMs = 60_000;

export function createBursts() {
  const open = new Map<string, Omit<Burst, 'needsClient'>>();
  let hasNames = false;
  return {
    /** Notes a request that has deleted keys. Returns whether it continues a burst. */
    add(client: string, { fromMs, toMs }: Period): boolean {
      const before = open.get(client);
      hasNames ||= client !== '';
      open.set(client, { client, fromMs: before?.fromMs ?? fromMs, toMs, deletions: (before?.deletions ?? 0) + 1 });
      return before !== undefined;
    },
    /** Returns the bursts that have ended before a time, each once. A single deletion is none. */
    takeEnded(nowMs: number): readonly Burst[] {
      const ended = [...open.values()].filter(({ toMs }) => nowMs - toMs > longestPauseMs);
      for (const { client } of ended) open.delete(client);
      return ended.filter(({ deletions }) => deletions > 1).map((burst) => ({ ...burst, needsClient: hasNames }));
    },
  };
}
