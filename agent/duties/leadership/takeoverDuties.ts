/** The rounds by which the leader's duties continue elsewhere if its agent fails. docs/internals/design.md has the reasons. */
import type { AgentContext } from '../runtime/context.ts';
import { type AwsReach, createAwsReach } from './awsReach.ts';
import { createIdleLeaderWatch } from './idleLeader.ts';
import { createPresenceNoting, type PresenceSources } from './notePresence.ts';
import { createSilentLeaderWatch, type SilentLeaderSources } from './silentLeader.ts';

export interface Takeover {
  probeAws(): Promise<void>;
  notePresence(): Promise<void>;
  watchSilentLeader(): Promise<void>;
  watchIdleLeader(): Promise<void>;
}

/** @param onLeading is called when this member has taken the leadership */
export function createTakeover(
  context: AgentContext,
  sources: Omit<PresenceSources & SilentLeaderSources, keyof AwsReach>,
  onLeading: () => void,
): Takeover {
  const reach = createAwsReach(context, sources.hasUnstoredPart);
  const watchSilentLeader = createSilentLeaderWatch(context, { ...sources, ...reach });
  return {
    probeAws: reach.round,
    notePresence: createPresenceNoting(context, { ...sources, ...reach }),
    async watchSilentLeader() {
      if (await watchSilentLeader()) onLeading();
    },
    watchIdleLeader: createIdleLeaderWatch(context),
  };
}
