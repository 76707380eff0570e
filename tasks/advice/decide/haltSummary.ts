/** The beginning of the cause of a halt: what happened, at which member, and what to do next. Pure. */

import type { LockRecord, OperationStep } from '#model/record/record.ts';
import { type FaultName, faults, isFaultName } from '#model/reports/faults.ts';
import { formatWays, type WayOut } from '#model/reports/wayOut.ts';
import { nameAlarms } from '../../cluster/decide/alarmStates.ts';
import { describeLost, isSymptomOfLoss } from '../../cluster/decide/fullStrength.ts';
import { getMachineName, isOwnStep, isTakeBack } from '../../executions/decide/executionNames.ts';
import { isStop } from '../../executions/decide/explainError.ts';
import type { Explanation, Failure } from '../../sharedTasks.ts';
import { repeatsFailedStep } from './wayOut.ts';

interface WhatHappened {
  readonly what: string;
  /** What has to happen before the operation continues. Absent: nothing. */
  readonly remedy?: string;
}

interface HaltContext {
  /** Undefined if it could not be read. */
  readonly lock: LockRecord | null | undefined;
  /** The instances that the operation has lost. */
  readonly lost?: readonly string[];
  /** As listWaysOut. Undefined if its facts could not be read. */
  readonly ways?: readonly WayOut[] | undefined;
}

/** A cause cannot change, but the cluster can. */
const seeStatus = 'Run status for the advice that applies now';

/** Returns whether Maintenance has started the execution. Its next step could make any advice false. */
export const isOfMaintenance = (execution: string): boolean => isOwnStep(execution) || isTakeBack(execution);

type Summary = Required<Pick<Explanation, 'summary' | 'finding'>>;

/** @param execution ARN of the execution that halts */
export function summarizeHalt(execution: string, failure: Failure, context: HaltContext): Summary {
  const { lock } = context;
  if (lock !== undefined && lock?.holder !== execution)
    return summarize('Halted', undefined, 'this execution no longer holds the lock', []);
  const advice = isOfMaintenance(execution)
    ? ['Maintenance has started this operation, and decides how it continues']
    : advise(failure, context);
  return summarize('Halted', lock?.step, findWhatHappened(failure, lock).what, advice);
}

/** As summarizeHalt, for the execution of an internal machine. Its parent may continue, so it gives no advice. */
export function summarizeFailedStep(parent: string, failure: Failure, lock: HaltContext['lock']): Summary {
  // A reader would take the member of the step for the lost one.
  const ofStep = lock?.holder === parent && failure.error !== 'InstanceLost' ? lock : null;
  const decides = `The execution of ${getMachineName(parent)} decides whether the operation continues`;
  return summarize('Step failed', ofStep?.step, findWhatHappened(failure, ofStep).what, [decides]);
}

function summarize(lead: string, step: OperationStep | undefined, what: string, advice: readonly string[]): Summary {
  const place = describeStep(step);
  return {
    summary: `${[`${lead}${place}: ${what}`, ...advice, seeStatus].join('. ')}.`,
    finding: place === '' ? what : `${place.trimStart()}: ${what}`,
  };
}

/** Returns sentences without their full stops. */
function advise(failure: Failure, { lock, lost = [], ways }: HaltContext): readonly string[] {
  if (ways === undefined) return [];
  const loss = lost.length === 0 ? [] : [describeLost(lost)];
  const remedy = lost.length > 0 && isSymptomOfLoss(failure) ? awaitSuccessor : findWhatHappened(failure, lock).remedy;
  const meanwhile = `Meanwhile, ${describeHeldLock(lock ?? {})}`;
  return [...loss, ...(remedy && repeatsFailedStep(ways) ? [remedy] : []), formatWays(ways, true), meanwhile];
}

/** Returns ` at member 2 of 3 (i-0123)`, or nothing between the steps of members. */
export function describeStep(step: OperationStep | undefined): string {
  if (step === undefined) return '';
  const instance = describeInstance(step);
  return ` at ${step.position}${instance && ` (${instance})`}`;
}

/** Returns `i-0123`, `i-0123 in eu-central-1` or `a new instance in eu-central-1`, as far as that is known. */
export function describeInstance({ instanceId, region }: Pick<OperationStep, 'instanceId' | 'region'>): string {
  return region ? `${instanceId || 'a new instance'} in ${region}` : instanceId;
}

type Allowances = Pick<LockRecord, 'allowsJoining' | 'allowsRepairs'>;

export const replacesLostMembers = (lock: Allowances): boolean => Boolean(lock.allowsJoining || lock.allowsRepairs);

/** Returns what the lock of an execution that has ended pauses (agent/model/rules/lockRules.ts). */
export function describeHeldLock(lock: Allowances): string {
  if (lock.allowsRepairs) return 'no other operation starts, but the agents would replace a member if one were lost';
  const paused = lock.allowsJoining ? 'the agents remove no dead member' : 'no lost member is replaced';
  return `${paused}, and no other operation starts`;
}

/** Returns a sentence without its full stop if a new upgrade can take over the lock and continue; otherwise null. */
export function describeNewStart(ways: readonly WayOut[]): string | null {
  const canResume = ways.some(({ kind, machine }) => kind === 'resume' && machine === 'RollingUpgrade');
  return canResume ? 'Starting the upgrade again with the same input resumes it' : null;
}

const awaitSuccessor = 'Wait until status shows all members as healthy';
const fixIt = 'Fix the cause';

/** For the errors whose general meaning says too little. */
const exactly: Readonly<Partial<Record<FaultName | 'States.Timeout', WhatHappened>>> = {
  'States.Timeout': { what: 'a step has not ended in time', remedy: fixIt },
  InstanceLost: { what: 'the cluster lacks full redundancy', remedy: awaitSuccessor },
  MemberNotHealthy: { what: 'not all members are healthy', remedy: 'Repair the member that the details name' },
  MemberNotUpgraded: { what: 'the member did not become healthy after its restart', remedy: fixIt },
  UnsafeToStop: { what: 'the member was not stopped, because that was not safe', remedy: fixIt },
  V2ApiInUse: { what: 'a client uses the v2 API', remedy: 'Move it to the v3 API' },
  TimeIsUp: { what: 'the time in the input "until" is over' },
};

function findWhatHappened(failure: Failure, lock: HaltContext['lock']): WhatHappened {
  const { error, member } = failure;
  const { step, alarmHalt } = lock ?? {};
  if (alarmHalt) return { what: `${nameAlarms(alarmHalt.alarms)} fired` };
  if (isStop(failure)) return { what: 'an operator has stopped its step' };
  if (error === 'InstanceNotReachable' || error === 'States.HeartbeatTimeout')
    return { what: `${nameSilentAgent(member, step)} does not answer`, remedy: 'Repair the agent' };
  const what = isFaultName(error) ? faults[error].meaning : `a step has failed with ${error}`;
  return exactly[error as FaultName] ?? { what, remedy: fixIt };
}

/** A lost heartbeat names no member. It is that of the member itself, unless another member watches its replacement. */
function nameSilentAgent(member: string | undefined, step: OperationStep | undefined): string {
  if (member !== undefined) return member === step?.instanceId ? 'its agent' : `the agent of ${member}`;
  return step?.unit === 'member' ? 'its agent' : 'an agent';
}
