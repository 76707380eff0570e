/** Keeps etcd down while its writes would be thrown away: in a cluster that was replaced, or with data of another one. */
import type { AgentContext } from '../runtime/context.ts';
import type { Fences } from '../runtime/services/fence.ts';
import type { ReadRegions } from '../runtime/view/shareRegions.ts';
import { createDataFence } from './anotherCluster.ts';
import { createReplacementFence } from './replacedCluster.ts';

export function createFence(parts: Parameters<typeof createDataFence>[0], readRegions: ReadRegions): Fences {
  const replacement = createReplacementFence(parts);
  const data = createDataFence(parts, readRegions);
  return {
    decide: async (cause) => (await replacement.decide(cause)) ?? data.decide(cause),
    mustStop: async (observation) => (await replacement.mustStop(observation)) || data.mustStop(observation),
    isClosed: () => replacement.isClosed() || data.isClosed(),
    isReplaced: replacement.isClosed,
    noteForOthers: data.noteForOthers,
  };
}

/** Stops an etcd that the fence forbids. The fence then holds its next start. */
export async function stopIfFenced({ fence, observe, supervisor }: AgentContext): Promise<void> {
  if ((await fence.mustStop(await observe())) && supervisor.pid !== null) await supervisor.restart('fenced');
}
