/** Decides what an action does in each phase of an adoption, and what the operator does next. Pure. */

import {
  type AdoptionRecord,
  hasReached,
  isUnderWay,
  type LegacyNames,
  type OldRequests,
} from '#model/record/adoption.ts';
import { Fault } from '#model/reports/faults.ts';
import { type Finding, joinFindings, toFinding, type Wording } from '#model/reports/findings.ts';
import { toAmend, toStart } from '#model/reports/wayOut.ts';
import type { AdoptionPlan, AdoptionReport, AdoptionRequest } from '../tasks.ts';
import { describeGroupSteps, emptiesGroup, type OldSettings, offerToEmpty } from './oldGroup.ts';

type State = Omit<AdoptionRecord, 'cluster' | 'item' | 'token' | 'execution'>;
type Action = Pick<AdoptionRequest, 'action' | 'isConfirmed' | 'emptyGroup'> & Partial<Pick<AdoptionRequest, 'ignore'>>;

const machine = 'AdoptCluster';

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
): Wording | null {
  const phase = adoption?.phase ?? 'none';
  if (action === 'finish')
    return hasReached(adoption, 'adopted') ? null : `the old members have not left yet (phase ${phase})`;
  if (action === 'rollBack' && hasReached(adoption, 'removing'))
    return 'the adoption was confirmed, and removed members cannot return: there is no way back';
  // The operator may not know of the rollback.
  if (isConfirmed && hasReached(adoption, 'leaving'))
    return {
      text: `a rollback has been started (phase ${phase})`,
      ways: [toAmend('continue first, and confirm afterwards', {}, { omits: ['confirm'] })],
    };
  if (action === 'adopt' && phase === 'releasing')
    return {
      text: 'a rollback has removed the new members',
      ways: [toStart('complete it', machine, { action: 'resume' })],
    };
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
    rollBack: 'Restore the old DNS records, remove the new members one by one, and leave the old cluster as it was.',
    abandon: 'Release the lock. The members stay, and the agents continue to protect the new ones.',
    finish:
      group === undefined ? 'End the adoption.' : `Set the size of ${group} to 0. Its process Launch stays suspended.`,
  }[action];
  const isForward = action === 'adopt' || (action === 'resume' && hasReached(adoption, 'preparing'));
  const completes = adoption && findCompletedRequest(adoption, request, settings);
  const plan = { cluster, steps: [step], warnings: [], old: null, ...(completes && { completes }) };
  if (adoption === null || !isForward) return plan;
  const empties = emptiesGroup(adoption, request, settings);
  return {
    ...plan,
    steps: [step, ...describeGroupSteps(adoption.old, empties)],
    ...offerToEmpty(adoption.old, empties),
  };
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
  const steps = adoption === null ? [] : listNextSteps(cluster, adoption, request, names);
  const next = steps.map((step) => toFinding(step).text);
  const { ways = [] } = joinFindings(steps);
  return { cluster, phase: adoption?.phase ?? 'none', oldMembers, inUse, next, ...(ways.length > 0 && { ways }) };
}

function describeUse({ member, address, requests, streams }: OldRequests): string {
  if (requests === null) return `${member} (${address}) does not answer, so its clients are unknown`;
  return `${member} (${address}): ${requests} requests during the observation, ${streams} open watches or lease streams`;
}

function listConfirmationSteps(confirm: string, adoption: State, { ignore = [] }: Action): Finding[] {
  const { old, inUse = [], emptiesGroup } = adoption;
  const group = old.group?.name;
  return [
    inUse.length > 0 && { text: 'Point the clients of the members in "inUse" to the new members.' },
    {
      text: 'Confirm the adoption, which removes the old members. From then on there is no way back.',
      ways: [
        toAmend('remove the old members', { confirm }),
        ...(inUse.length > 0
          ? [
              toAmend('remove them although their clients then fail', {
                confirm,
                ignore: [...new Set([...ignore, 'clients'])],
              }),
            ]
          : []),
      ],
    },
    emptiesGroup === true && {
      text: `That also sets the size of ${group} to 0.`,
      ways: [toAmend(`remove them, but leave the instances of ${group} running`, { confirm, emptyGroup: false })],
    },
  ].filter((step) => step !== false);
}

function listNextSteps(cluster: string, adoption: State, request: Action, names: LegacyNames | undefined): Wording[] {
  const { phase, old } = adoption;
  const undo = toStart('undo the adoption', machine, { action: 'rollBack' });
  const rollBack = hasReached(adoption, 'removing')
    ? []
    : [{ text: 'The adoption can still be undone.', ways: [undo] }];
  if (request.action === 'abandon' && isUnderWay(adoption))
    return [
      { text: 'The adoption has not ended.', ways: [toStart('continue', machine, { action: 'resume' })] },
      ...rollBack,
    ];
  if (phase === 'serving') return [...listConfirmationSteps(cluster, adoption, request), ...rollBack];
  if (phase === 'rolledBack')
    return [
      {
        text: 'The old cluster is as it was. Adopt it again, or delete this stack.',
        ways: [toStart('adopt it again', machine)],
      },
    ];
  const finish =
    old.group === undefined
      ? 'Stop etcd on the old hosts now, and make sure that nothing starts it again: it could form an empty cluster.'
      : {
          text: 'Terminate the old instances, or stop etcd there for good. Do it now: an old instance that restarts can form an empty cluster.',
          ways: [toStart(`set the size of ${old.group.name} to 0`, machine, { action: 'finish' })],
        };
  return [
    ...(phase === 'adopted' ? [finish] : []),
    ...(old.transport === 'tls'
      ? [
          `The members now restart one at a time, so that they accept only each other as peers. Meanwhile, a member is reported as not healthy.`,
          'Give each client a certificate of the new CA, and the new ca.crt. Without both, it is locked out once the setting adopt is removed.',
        ]
      : []),
    `Remove the setting adopt, and set etcdVersion to ${old.etcdVersion}.`,
    ...(names === undefined
      ? []
      : [`Keep the setting legacyNames as long as clients use the DNS records below ${names.domain}.`]),
    'Continue with docs/adopting.md#afterwards.',
  ];
}
