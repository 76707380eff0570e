/** Decides what an action does in each phase of an adoption, and what the operator does next. Pure. */
import {
  type AdoptionRecord,
  hasReached,
  isUnderWay,
  type LegacyNames,
  type OldRequests,
} from '#model/record/adoption.ts';
import { Fault } from '#model/reports/faults.ts';
import type { AdoptionPlan, AdoptionReport, AdoptionRequest } from '../tasks.ts';
import { describeGroupSteps, emptiesGroup, type OldSettings } from './oldGroup.ts';

type State = Omit<AdoptionRecord, 'cluster' | 'item' | 'token' | 'execution'>;
type Action = Pick<AdoptionRequest, 'action' | 'isConfirmed' | 'emptyGroup'>;

/**
 * Returns whether the request begins an adoption, which needs the preflight.
 * @param holdsLock whether an execution of AdoptCluster has ended with the lock
 */
export function isNewAdoption(adoption: State | null, { action }: Action, holdsLock: boolean): boolean {
  if (action === 'resume') return adoption === null && holdsLock;
  return action === 'adopt' && (adoption === null || adoption.phase === 'rolledBack');
}

/**
 * Returns why the phase does not allow the action; null if it does.
 * @param holdsLock as for `isNewAdoption`
 */
export function whyActionIsRefused(
  adoption: Pick<State, 'phase'> | null,
  { action, isConfirmed }: Action,
  holdsLock: boolean,
): string | null {
  const phase = adoption?.phase ?? 'none';
  if (action === 'finish')
    return hasReached(adoption, 'adopted') ? null : `the old members have not left yet (phase ${phase})`;
  if (action === 'rollBack' && hasReached(adoption, 'removing'))
    return 'the adoption was confirmed, and removed members cannot return: there is no way back';
  // The operator may not know of the rollback.
  if (isConfirmed && hasReached(adoption, 'leaving'))
    return `a rollback has been started (phase ${phase}): start without --confirm, and confirm afterwards`;
  if (action === 'adopt' && phase === 'releasing')
    return 'a rollback has removed the new members: complete it with --resume';
  if (action === 'adopt' && hasReached(adoption, 'adopted') && !holdsLock) return 'the cluster is adopted already';
  if (action === 'adopt' || holdsLock || isUnderWay(adoption)) return null;
  return `no adoption is under way (phase ${phase}), so the action ${action} has nothing to do`;
}

/**
 * Returns the state after the start of an execution; null if no adoption has begun.
 * @param fresh the state of a new adoption, if the plan has one
 * @throws Fault `PreflightFailed` if another execution has changed the phase since the plan
 */
export function buildBegunAdoption(before: State | null, request: Action, fresh: State | null): State | null {
  const refusal = whyActionIsRefused(before, request, true);
  if (refusal !== null) throw new Fault('PreflightFailed', refusal);
  if (before === null || before.phase === 'rolledBack') return fresh ?? before;
  // The only way out if the old members are lost during a rollback.
  if (request.action === 'adopt' && before.phase === 'leaving') return { ...before, phase: 'joining' };
  if (request.action !== 'rollBack' || hasReached(before, 'leaving')) return before;
  // No instance has joined, and the agents may have no access to the old cluster.
  return { ...before, phase: before.phase === 'preparing' ? 'releasing' : 'leaving' };
}

/** Returns the plan of an execution that continues an adoption. */
export function planContinuation(
  cluster: string,
  adoption: State | null,
  request: Action,
  settings: OldSettings,
): AdoptionPlan {
  const { action } = request;
  const continues = `Continue from the phase ${adoption?.phase ?? 'none'}.`;
  const group = adoption?.old.group?.name;
  const step = {
    adopt: adoption?.phase === 'leaving' ? 'Reverse the rollback, and let the instances join again.' : continues,
    resume: continues,
    rollBack: 'Restore the old names, remove the new members one by one, and leave the old cluster as it was.',
    abandon: 'Release the lock. The members stay, and the agents continue to protect the new ones.',
    finish:
      group === undefined ? 'End the adoption.' : `Set the size of ${group} to 0. Its process Launch stays suspended.`,
  }[action];
  const isForward = action === 'adopt' || (action === 'resume' && hasReached(adoption, 'preparing'));
  const last =
    adoption !== null && isForward ? describeGroupSteps(adoption.old, emptiesGroup(adoption, request, settings)) : [];
  const completes = adoption && findCompletedRequest(adoption, request, settings);
  return { cluster, steps: [step, ...last], warnings: [], old: null, ...(completes && { completes }) };
}

function findCompletedRequest(adoption: State, request: Action, settings: OldSettings): AdoptionPlan['completes'] {
  const { action } = request;
  if (action !== 'resume' && action !== 'adopt') return undefined;
  if (hasReached(adoption, 'leaving'))
    return action === 'resume' && adoption.phase === 'leaving' ? 'rollBack' : undefined;
  if (hasReached(adoption, 'adopted'))
    return adoption.phase === 'adopted' && emptiesGroup(adoption, request, settings) ? 'finish' : undefined;
  return adoption.phase === 'removing' ? 'confirmation' : undefined;
}

export function buildAdoptionReport(
  cluster: string,
  adoption: State | null,
  request: Action,
  names: LegacyNames | undefined,
): AdoptionReport {
  const inUse = adoption?.phase === 'serving' ? (adoption.inUse ?? []).map(describeUse) : [];
  const oldMembers = adoption?.old.members.map(({ name }) => name) ?? [];
  const next = adoption === null ? [] : listNextSteps(cluster, adoption, request, names);
  return { cluster, phase: adoption?.phase ?? 'none', oldMembers, inUse, next };
}

function describeUse({ member, address, requests, streams }: OldRequests): string {
  if (requests === null) return `${member} (${address}) does not answer, so its clients are unknown`;
  return `${member} (${address}): ${requests} requests during the observation, ${streams} open watches or lease streams`;
}

function listNextSteps(cluster: string, adoption: State, { action }: Action, names: LegacyNames | undefined): string[] {
  const { phase, old, inUse = [] } = adoption;
  const rollBack = hasReached(adoption, 'removing') ? [] : [`To undo the adoption, run 'adopt --roll-back'.`];
  if (action === 'abandon' && isUnderWay(adoption)) return [`To continue, run 'adopt --resume'.`, ...rollBack];
  if (phase === 'serving')
    return [
      ...(inUse.length === 0
        ? []
        : ['Point the clients of the members in "inUse" to the new members, or add --ignore clients.']),
      `To remove the old members, run 'adopt --confirm ${cluster}'. From then on there is no way back.`,
      ...(adoption.emptiesGroup
        ? [`That also sets the size of ${old.group?.name} to 0, unless you add --no-empty-group.`]
        : []),
      ...rollBack,
    ];
  if (phase === 'rolledBack') return [`The old cluster is as it was. Run 'adopt' again, or delete this stack.`];
  const finish =
    old.group === undefined
      ? 'Stop etcd on the old hosts now, and make sure that nothing starts it again: it could form an empty cluster.'
      : `Run 'adopt --finish', which sets the size of ${old.group.name} to 0, or stop etcd there for good. Do it now: an old instance that restarts can form an empty cluster.`;
  return [
    ...(phase === 'adopted' ? [finish] : []),
    ...(old.transport === 'tls'
      ? [
          `The members now restart one at a time, so that they accept only each other as peers. Meanwhile 'status' reports a member that is not healthy.`,
          'Give each client a certificate of the new CA, and the new ca.crt. Without both, it is locked out once the setting adopt is removed.',
        ]
      : []),
    `Remove the setting adopt, and set etcdVersion to ${old.etcdVersion}.`,
    ...(names === undefined
      ? []
      : [`Keep the setting legacyNames as long as clients use the names below ${names.domain}.`]),
    'Continue with docs/adopting.md#afterwards.',
  ];
}
