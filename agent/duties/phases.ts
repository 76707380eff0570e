/**
 * The phase that an agent reports, and all of its transitions. model/reports/phase.ts lists the phases.
 *
 * | phase | begins when | entered by |
 * | --- | --- | --- |
 * | `starting` | the agent starts, or cannot read its data volume, or cannot decide about a disk that may have a member | this file, boot/boot.ts |
 * | `awaitingBootstrap` | the disk is empty, and the record has no cluster or cannot be read | boot/boot.ts |
 * | `awaitingAdoption` | AdoptCluster does not let instances join yet | boot/boot.ts |
 * | `awaitingJoin` | the disk is empty, and this instance must not form the cluster | boot/boot.ts |
 * | `joining` | the disk is empty, and the cluster exists or has stored data | boot/boot.ts, membership/join.ts |
 * | `installingRelease` | the member's release of etcd is missing | boot/boot.ts |
 * | `running` | the supervisor has the command of etcd | boot/member.ts |
 * | `leaving` | the instance is being terminated, in any phase; or after a boot, its data is stored in the bucket already | membership/leave.ts, membership/lastMember.ts, boot/boot.ts |
 * | `left` | the member is gone, or its data is stored | membership/leave.ts |
 *
 * `decideBoot` (model/rules/bootstrap.ts) chooses among the phases before `running`, and does so again after the data
 * was set aside. `crashLooping` is never entered: `deriveReportedPhase` derives it from `running`.
 */
import type { AgentPhase } from '#model/reports/phase.ts';
import type { PhaseReport } from '../protocol.ts';
import type { StartGuard } from './boot/startGuard.ts';
import type { AgentBasics } from './runtime/basics.ts';
import type { Supervisor } from './runtime/supervise.ts';

export interface Phases {
  readonly enter: AgentBasics['enter'];
  /** Returns the phase that was entered last. */
  entered(): PhaseReport;
}

export function createPhases(): Phases {
  let entered: PhaseReport = { phase: 'starting', reason: 'the agent has just started' };
  return {
    enter(phase, reason, code = 'other') {
      if (mayFollow(entered.phase, phase)) entered = { phase, reason, code };
    },
    entered: () => entered,
  };
}

/** An instance that leaves does not return to another phase, although its other duties continue. */
function mayFollow(current: AgentPhase, next: AgentPhase): boolean {
  if (current === 'left') return false;
  return current !== 'leaving' || next === 'leaving' || next === 'left';
}

/** Returns the entered phase. Instead of `running`, it returns `starting` or `crashLooping` while etcd does not run. */
export function deriveReportedPhase(
  entered: PhaseReport,
  supervisor: Pick<Supervisor, 'whyNotStarted' | 'crashLooping' | 'keepsFailing' | 'supervision'>,
  guard: Pick<StartGuard, 'plan'>,
): PhaseReport {
  if (entered.phase !== 'running') return entered;
  if (supervisor.whyNotStarted !== null) return { phase: 'starting', reason: supervisor.whyNotStarted };
  if (!supervisor.crashLooping && !supervisor.keepsFailing) return entered;
  const exits = `etcd exits repeatedly: ${supervisor.supervision.lastExit}`;
  return { phase: 'crashLooping', reason: guard.plan === null ? exits : `${exits}; ${guard.plan}` };
}
