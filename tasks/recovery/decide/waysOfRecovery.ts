/** The ways out of a halted recovery, by the rules of its plan. Pure. */

import type { WayOut } from '#model/reports/wayOut.ts';
import { findRecoveryUnderLock } from '#model/rules/recovery.ts';
import { buildUnlock, type HaltFacts, omitFields } from '../../advice/decide/wayOut.ts';
import { findRecoveryPhase, type PhaseFacts, resolveRequest } from './recoveryPhase.ts';
import { recoveryInput } from './recoveryRequest.ts';
import { decideServing } from './serving.ts';

const machine = 'RecoverCluster';

export function listWaysOfRecovery(facts: HaltFacts): readonly WayOut[] {
  const { lock, reports, haltedInput, recovery } = facts;
  const serving = decideServing(reports, []);
  const unlock =
    serving.verdict === 'yes'
      ? buildUnlock('keep the data that the cluster serves now and release the lock')
      : { ...buildUnlock('give up the recovery and release the lock'), remark: 'That starts no member' };
  const input = buildOwnInput(facts);
  if (recovery === undefined) return [planRecoveryAgain(input), unlock];

  const phaseFacts: PhaseFacts = { ...recovery, cluster: lock.cluster, lock, reports, serving, copies: [] };
  const hasBegun = findRecoveryUnderLock(recovery.recovering, lock) !== null;
  // The new cluster has run, and was lost again. The same input would discard its writes.
  if (hasBegun && findRecoveryPhase(phaseFacts) === 'none') return [planRecoveryAgain({}), unlock];

  const { request, from, isChosen } = resolveRequest(recoveryInput.read(input), phaseFacts);
  const isEarlier = request.to !== null || request.snapshot !== undefined || from !== null;
  if (serving.verdict === 'yes' && !isEarlier && !isChosen) return [unlock];
  const mayLoseWrites = isEarlier || haltedInput === undefined || haltedInput.confirm !== undefined;
  if (mayLoseWrites && request.confirm === null) return [planRecoveryAgain(input), unlock];
  return [{ kind: 'resume', machine, input, goal: 'continue the recovery' }, unlock];
}

/** Returns the halted input without its confirmation. The plan decides whether the recorded one still counts. */
function buildOwnInput({ lock, haltedInput = {}, recovery }: HaltFacts): WayOut['input'] {
  const input = omitFields(haltedInput, 'confirm');
  // Only the record has the exact time of "10m ago". Any other time would begin another recovery.
  const to = recovery?.recovering?.token === lock.token ? recovery.recovering.to : null;
  return to !== null && input.to !== undefined ? { ...input, to } : input;
}

export function planRecoveryAgain(input: WayOut['input']): WayOut {
  const remark = 'Read which writes it loses, and then run it without the dry run';
  return {
    kind: 'recover',
    machine,
    input: { ...input, dryRun: true },
    goal: 'plan the recovery again',
    remark,
    isFinal: true,
  };
}
