/** The real gate of an agent, with a record that has no pause unless a test gives one. */
import type { AgentBasics } from '../../../agent/duties/runtime/basics.ts';
import { createInterventions } from '../../../agent/duties/runtime/interventions.ts';
import { createOperatorPause } from '../../../agent/duties/runtime/operatorPause.ts';
import { systemClock } from '../../../agent/host/clock.ts';
import { type Partly, partly } from '../../partly.ts';

/** @param state folder in which a later agent finds what this one has noted */
export function interventionsWith(
  given: Partly<Pick<AgentBasics, 'identity' | 'record' | 'clock' | 'log'>>,
  state: string | null = null,
): Pick<AgentBasics, 'pause' | 'interventions'> {
  const empty = { readPause: async () => null, moves: async () => null, replaceMoves: async () => true };
  const basics = partly<AgentBasics>({
    identity: { instanceId: 'i-1', ...given.identity },
    record: { ...empty, ...given.record },
    clock: { ...systemClock, ...given.clock },
    log: given.log ?? (() => {}),
  });
  const pause = createOperatorPause(basics, state);
  return { pause, interventions: createInterventions({ ...basics, pause }, state) };
}
