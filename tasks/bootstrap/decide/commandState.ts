/** Determines the status of a command whose callback was lost. Pure. */
import type { FaultData } from '#model/reports/faults.ts';
import { phaseText } from '#model/reports/phase.ts';
import type { Description, HealthyMember, LedgerEntry } from '../../../agent/protocol.ts';
import type { CommandState } from '../tasks.ts';

export function deriveCommandState(reply: LedgerEntry, member: string, attempt: number): CommandState {
  const none = { result: null, fault: 'MemberNotHealthy', nextAttempt: attempt + 1 } as const;
  if (reply.outcome.status !== 'succeeded')
    return { ...none, status: 'unknown', cause: `the agent of ${member} did not report its state` };
  const { command, phase, reason } = reply.outcome.result as Description;
  const outcome = command?.outcome;
  if (outcome === undefined)
    return {
      ...none,
      status: 'unknown',
      cause: `the agent of ${member} did not receive the command; the member is ${phaseText[phase]}: ${reason}`,
    };
  switch (outcome.status) {
    case 'succeeded':
      return { ...none, status: 'succeeded', result: outcome.result as HealthyMember, cause: '' };
    case 'failed': {
      const { fault, cause, facts } = outcome;
      // As the callback would have sent it.
      const data: FaultData = { errorMessage: cause, ...facts };
      return { ...none, status: 'failed', fault, cause: facts ? JSON.stringify(data) : cause };
    }
    case 'running':
      return {
        ...none,
        status: 'running',
        cause: `the agent of ${member} is still waiting; the member is ${phaseText[phase]}: ${reason}`,
      };
  }
}
