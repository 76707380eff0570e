/** Reads the facts for the ways out of a halt, and adds those to a refusal. */

import type { LockRecord } from '#model/record/record.ts';
import { Fault, type FaultName } from '#model/reports/faults.ts';
import { toStart, type WayOut } from '#model/reports/wayOut.ts';
import { buildResumeInput, buildWait, type HaltFacts, omitFields } from '../advice/decide/wayOut.ts';
import { describeSilence } from '../advice/decide/waysWithoutRegion.ts';
import { readTrustedGenerations } from '../aws/authorityRecord.ts';
import { readGroups } from '../aws/group.ts';
import { isNeverCreated, readActiveRegions, readItem } from '../aws/record.ts';
import { isSymptomOfLoss } from '../cluster/decide/fullStrength.ts';
import { areSwitchedOff, switchedOffText } from '../cluster/decide/groupInstances.ts';
import { readAlarmStates } from '../cluster/readAlarmStates.ts';
import { toFailure } from '../executions/decide/explainError.ts';
import { readLockFacts } from '../lock/lockHolder.ts';
import type { Failure } from '../sharedTasks.ts';
import { findSuspectedPatch } from '../upgrade/decide/revival.ts';
import { listWaysOut } from './decide/chooseWays.ts';
import { readHaltedOperation } from './haltedOperation.ts';
import { readInTime, readWithinMs } from './readInTime.ts';
import { readSeenCluster } from './readSeenCluster.ts';

const adviseWithinMs = 3 * readWithinMs;

type AlarmFacts = Pick<HaltFacts, 'firing' | 'hasUnreadAlarms'>;
const quietAlarms: AlarmFacts = { firing: [] };
const unreadAlarms: AlarmFacts = { firing: [], hasUnreadAlarms: true };

export async function readHaltFacts(lock: LockRecord, execution: string): Promise<HaltFacts> {
  const [upgrade, regionChange, members, alarms = unreadAlarms, adoption, trustedGenerations, operation] =
    await Promise.all([
      readItem('upgrade'),
      readItem('regions'),
      readSeenCluster(execution),
      lock.purpose === 'RollingUpgrade' ? readInTime(readAlarms()) : quietAlarms,
      lock.purpose === 'AdoptCluster' ? readItem('adoption') : null,
      lock.purpose === 'RotateCertificateAuthority' ? readInTime(readTrustedGenerations()) : undefined,
      readInTime(readHaltedOperation(lock)),
    ]);
  return {
    lock,
    upgrade,
    regionChange,
    ...members,
    returnsTo: findSuspectedPatch(upgrade, members.reports, members.seen.group.desired, Date.now())?.from,
    ...alarms,
    adoption: adoption?.phase,
    trustedGenerations,
    ...operation,
  };
}

/** Adds the regions that are silent now, because a failure often shows only a consequence, such as a lost heartbeat. */
export async function explainSilence(failure: Failure): Promise<Failure> {
  const readState = async (): Promise<string | undefined> => {
    if (failure.error === 'InvalidInput' || (await readActiveRegions()).length < 2 || (await isNeverCreated()))
      return undefined;
    const { seen, silence } = await readSeenCluster('explanation');
    if (silence === undefined) return undefined;
    const { regions } = silence;
    return `${regions.join(' and ')} cannot be reached now. ${describeSilence(seen, regions)}`;
  };
  const state = await readInTime(readState(), adviseWithinMs);
  if (state === undefined) return failure;
  const ways = [...(failure.ways ?? []), buildWait('see the ways out without that region')];
  return { ...failure, text: `${failure.text}. ${state}`, ways };
}

/** Names the switch-off of the cluster in place of its symptom: a step sees only that instances leave, or are silent. */
export async function explainSwitchOff(failure: Failure): Promise<Failure> {
  const groups = isSymptomOfLoss(failure) ? await readInTime(readGroups()) : undefined;
  if (groups === undefined || !areSwitchedOff(groups)) return failure;
  return toFailure({ Error: 'ClusterSwitchedOff' satisfies FaultName, Cause: switchedOffText });
}

/** After a halt, other fields belong to the input that resumes an upgrade, or to a new plan of a recovery. */
export function amendResumption(failure: Failure, lock: LockRecord | null | undefined): Failure {
  const ways = failure.ways?.flatMap((way) => {
    if (way.kind !== 'amend') return way;
    if (lock?.purpose === 'RecoverCluster') return toPlanRecovery(way);
    if (lock?.purpose !== 'RollingUpgrade') return [];
    return toStart(way.goal, 'RollingUpgrade', { ...buildResumeInput(lock), ...way.input });
  });
  return { ...failure, ...(ways && { ways }) };
}

function toPlanRecovery({ goal, input, asks }: WayOut): WayOut {
  const way = toStart(goal, 'RecoverCluster', { ...omitFields(input, 'confirm'), dryRun: true }, asks);
  return { ...way, remark: 'Read which writes it loses, and then run it without the dry run', isFinal: true };
}

/** Returns undefined if the facts cannot be read. */
export function readWaysOut(lock: LockRecord, execution: string): Promise<readonly WayOut[] | undefined> {
  return readInTime(readHaltFacts(lock, execution).then(listWaysOut), adviseWithinMs);
}

async function readAlarms(): Promise<AlarmFacts> {
  const gate = (await readItem('settings'))?.alarmGate;
  if (gate === undefined) return quietAlarms;
  const { firing, unknown } = await readAlarmStates(gate.alarms);
  return { firing, hasUnreadAlarms: unknown !== null };
}

interface PlanInput {
  readonly execution: string;
  readonly request: { readonly action: string };
}

/** Returns a planning task whose refusals name the other ways out, if an execution of its machine has halted. */
export function withWaysOut<Input extends PlanInput, Plan>(
  plan: (input: Input) => Promise<Plan>,
): (input: Input) => Promise<Plan> {
  return (input) =>
    plan(input).catch(async (error: unknown) => {
      if (!(error instanceof Fault)) throw error;
      const { execution, request } = input;
      const { lock, holderEnded } = (await readInTime(readLockFacts(execution))) ?? {};
      const ways = (lock && holderEnded && (await readWaysOut(lock, execution))) || [];
      const named = [request, ...(error.facts.ways ?? []).map((way) => way.input)].flatMap(
        ({ action }) => action ?? [],
      );
      const others = ways.filter((way) => !named.includes(way.input.action as string));
      throw others.length === 0
        ? error
        : new Fault(error.name, { text: error.message, ways: error.facts.ways }, { ...error.facts, ways: others });
    });
}
