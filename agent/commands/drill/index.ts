/** The commands of a drill. The leader's agent causes the failure, and a follower's agent measures the repair. */
import { Fault } from '#model/reports/faults.ts';
import type { AgentBasics } from '../../duties/runtime/basics.ts';
import { signalEtcd } from '../../host/etcdSignals.ts';
import type { AgentEnvironment } from '../../host/layout.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { CausedFailure, Commands, DrillDescription } from '../../protocol.ts';
import type { CommandContext } from '../commandContext.ts';
import { runFreeze } from './freeze.ts';
import { afterLastCheck } from './lastCheck.ts';
import { type DrillWatch, startWatch } from './watch.ts';

/** protocol/drill.ts describes them. */
export interface Drills {
  watch(input: Commands['watchDrill']['input'], context: CommandContext): Promise<{ readonly watching: true }>;
  confirmQuorum(context: CommandContext): Promise<{ readonly confirmed: true }>;
  killEtcd(context: CommandContext): Promise<CausedFailure>;
  freeze(input: Commands['freezeMember']['input'], context: CommandContext): Promise<CausedFailure>;
  describe(fencingToken: number): DrillDescription;
}

export function createDrills(basics: AgentBasics, environment: AgentEnvironment): Drills {
  const { identity, layout, clock, log } = basics;
  const marker = markersOnRoot(layout.state).drill;
  let watching: { readonly token: number; readonly watch: DrillWatch } | null = null;

  function readCaused(fencingToken: number): CausedFailure | null {
    const note = marker.read();
    if (note?.token !== fencingToken) return null;
    const { token: _, ...caused } = note;
    return caused;
  }

  /** Only a resumed command finds its own note. The earlier agent may have died before the failure, or after it. */
  function refuseRepetition(fencingToken: number): void {
    if (readCaused(fencingToken) === null) return;
    throw new Fault(
      'DrillInterrupted',
      `the agent of ${identity.instanceId} has restarted while it injected the failure, which may have happened`,
    );
  }

  const causedNow = (): CausedFailure => ({ causedAt: new Date(clock.awsMs()).toISOString() });

  return {
    async watch(input, context) {
      watching = { token: context.fencingToken, watch: await startWatch(input, context, basics.aws) };
      return { watching: true };
    },
    async confirmQuorum(context) {
      await afterLastCheck(context);
      return { confirmed: true };
    },
    async killEtcd(context) {
      const { fencingToken: token } = context;
      refuseRepetition(token);
      let caused = causedNow();
      await afterLastCheck(context, async () => {
        caused = causedNow();
        marker.write({ token, ...caused });
        log('etcd is killed for a drill', {}, 'warn');
        await signalEtcd(environment, 'SIGKILL');
      });
      return caused;
    },
    async freeze(input, context) {
      const { fencingToken: token } = context;
      refuseRepetition(token);
      // Not in the turn, which a frozen agent would keep from the others.
      const others = await afterLastCheck(context);
      const caused = { ...causedNow(), freeze: { hasEnded: false } };
      marker.write({ token, ...caused });
      log('etcd and the agent are frozen for a drill', { seconds: input.seconds }, 'warn');
      void runFreeze(input, others, environment, log);
      return caused;
    },
    describe: (token) => ({
      watched: watching?.token === token ? watching.watch.read() : null,
      caused: readCaused(token),
    }),
  };
}
