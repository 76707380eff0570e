/**
 * Emulates the predecessor's procedures under the same load: an operator terminates one instance after the other, and a
 * new one joins.
 *
 * The emulation skips the fixed waits: 30 s after each removal, 30 s after each addition, and 5 minutes between two
 * instances. Reports must add them and say so.
 */
import { readFolder } from '../../infra/local/rehearse/kv.ts';
import { type LoadResult, loadFolder, startLoad } from '../../infra/local/rehearse/load.ts';
import { type OldCluster, type OldClusterOptions, startOldCluster } from './oldCluster.ts';

export interface ProcedureResult extends LoadResult {
  readonly seconds: number;
  /** Time with fewer members than the cluster should have. */
  readonly belowSeconds: number;
  /** Acknowledged writes that are missing at the end. */
  readonly lost: number;
}

export interface OldProcedure extends OldClusterOptions {
  readonly everyMs: number;
}

/** The predecessor's fixed waits per instance, which the emulation skips: 5 minutes and twice 30 s. */
export const oldWaitsSeconds = 360;

/** Replaces every instance once. Throws if a new member does not serve within a minute. */
export function emulateReplacement(options: OldProcedure): Promise<ProcedureResult> {
  return underLoad(options, replaceAll);
}

/**
 * Returns how many instances an operator waits for when a cluster moves: two replacements of every member, one removal
 * and one addition.
 */
export const oldMoveInstances = (members: number) => 2 * members + 2;

/**
 * Moves one member to a second region (README of zalando-incubator/stups-etcd-cluster, "Migration to multiregion"). The
 * procedure replaces all instances to enable several regions, and replaces them again for the second region. Then one
 * instance leaves the home region and one joins in the second. The emulation has no delay between the regions, which
 * favours the procedure.
 */
export function emulateRegionMove(options: OldProcedure): Promise<ProcedureResult> {
  return underLoad(options, async (cluster) => {
    const rotated = (await replaceAll(cluster)) + (await replaceAll(cluster));
    const began = performance.now();
    const [one] = cluster.running();
    if (one !== undefined) await cluster.terminate(one);
    await cluster.join();
    return rotated + performance.now() - began;
  });
}

/** Returns the milliseconds with a missing member. */
async function replaceAll(cluster: OldCluster): Promise<number> {
  let belowMs = 0;
  for (const old of cluster.running()) {
    const began = performance.now();
    await cluster.terminate(old);
    await cluster.join();
    belowMs += performance.now() - began;
  }
  return belowMs;
}

/** @param work returns the milliseconds with a missing member */
async function underLoad(
  options: OldProcedure,
  work: (cluster: OldCluster) => Promise<number>,
): Promise<ProcedureResult> {
  const { clientVersion, everyMs } = options;
  const target = () => ({ addresses: cluster.running().map(({ spec }) => spec.address), version: clientVersion });
  let load: Awaited<ReturnType<typeof startLoad>> | undefined;
  const cluster = await startOldCluster(options, () => void load?.aim(target()));
  try {
    load = await startLoad({ target: target(), everyMs });
    const began = performance.now();
    const belowMs = await work(cluster);
    const seconds = (performance.now() - began) / 1000;
    const result = await load.stop();
    const [first] = cluster.running();
    const lost = await lostAt(first?.spec.address ?? '', clientVersion, result.acknowledged);
    return { ...result, seconds, belowSeconds: belowMs / 1000, lost };
  } finally {
    await cluster.close();
  }
}

/** Returns how many acknowledged keys are missing. */
export async function lostAt(address: string, clientVersion: string, acknowledged: readonly string[]): Promise<number> {
  const there = await readFolder(address, clientVersion, loadFolder);
  return acknowledged.filter((key) => there.get(key) !== key).length;
}
