/** Keeps the recent crashes of etcd and of the agent on the root volume, for the status and the alarms. */
import {
  describeCrash,
  type ExitFacts,
  isCrash,
  summarizeCrashes,
  unknownExit,
  withCrash,
} from '#model/process/crashes.ts';
import { logIfProgrammingError } from '../../host/errors.ts';
import { keptNote } from '../../host/keptNote.ts';
import { markersOnRoot } from '../../host/markers.ts';
import { countOomKills } from '../../host/processes.ts';
import type { Description } from '../../protocol.ts';
import type { AgentBasics } from './basics.ts';

/** `run` is the number of etcd's starts on this instance. */
export interface CrashLog {
  /** @param followsCrash whether the previous agent has ended without stopping */
  noteAgentStart(followsCrash: boolean): void;
  /** Notes an exit that the agent did not request. */
  noteExit(run: number, facts: ExitFacts): void;
  /** Notes that this agent has found no etcd. A lack of memory ends the agent first, which then misses etcd's exit. */
  noteAbsence(run: number, readFacts: (how: string) => Promise<ExitFacts>): Promise<void>;
  recent(): NonNullable<Description['recentCrashes']>;
}

/** From the note of a drill until its exit is reported, also by an agent that restarts in between. */
const drillKillsWithinMs = 60_000;

export function createCrashLog({ layout, clock, log }: Pick<AgentBasics, 'layout' | 'clock' | 'log'>): CrashLog {
  const markers = markersOnRoot(layout.state);
  const kept = keptNote(markers.crashes, { etcd: [], agent: [], endedRun: 0, drillToken: null, oomKills: null }, log);
  let mayHaveMissedExit = false;

  /** Returns the token of a drill whose kill is not accounted for yet. */
  function findKillingDrill({ how }: ExitFacts): number | null {
    if (how !== 'SIGKILL' && how !== unknownExit) return null;
    try {
      const drill = markers.drill.read();
      if (drill === null || drill.freeze !== undefined || drill.token === kept.value.drillToken) return null;
      return Math.abs(clock.awsMs() - Date.parse(drill.causedAt)) <= drillKillsWithinMs ? drill.token : null;
    } catch (error) {
      logIfProgrammingError(error);
      // A failing root volume must not prevent the restart.
      return null;
    }
  }

  function noteExit(run: number, facts: ExitFacts): void {
    const drillToken = findKillingDrill(facts);
    const counts = drillToken === null && isCrash(facts);
    kept.set({
      ...kept.value,
      endedRun: run,
      ...(drillToken !== null && { drillToken }),
      ...(counts && { etcd: withCrash(kept.value.etcd, describeCrash(facts, clock.epochMs())) }),
    });
  }

  return {
    noteAgentStart(followsCrash) {
      mayHaveMissedExit = followsCrash;
      const oomKills = countOomKills();
      const isOfMemory = oomKills !== null && oomKills > (kept.value.oomKills ?? oomKills);
      const cause = isOfMemory ? 'Linux killed a process as out of memory during its run' : 'it failed or was killed';
      const crash = { atMs: clock.epochMs(), cause, isOfMemory };
      kept.set({ ...kept.value, oomKills, ...(followsCrash && { agent: withCrash(kept.value.agent, crash) }) });
    },
    noteExit,
    async noteAbsence(run, readFacts) {
      if (mayHaveMissedExit && run > kept.value.endedRun) noteExit(run, await readFacts(unknownExit));
      mayHaveMissedExit = false;
    },
    recent: () => ({
      etcd: summarizeCrashes(kept.value.etcd, clock.epochMs()),
      agent: summarizeCrashes(kept.value.agent, clock.epochMs()),
    }),
  };
}
