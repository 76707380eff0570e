/** The tasks that every operation under the lock has. */

import type { LockRecord } from '#model/record/record.ts';
import { Fault } from '#model/reports/faults.ts';
import { metricRecord } from '#model/reports/metrics.ts';
import { freed } from '#model/rules/lockRules.ts';
import { fallBackTo } from '../../agent/host/errors.ts';
import { isOfMaintenance, summarizeFailedStep, summarizeHalt } from '../advice/decide/haltSummary.ts';
import { environment } from '../aws/environment.ts';
import { hasEnded } from '../aws/executions.ts';
import { readGroups } from '../aws/group.ts';
import { audit, readItem, replaceLock } from '../aws/record.ts';
import { listDeparted } from '../cluster/decide/fullStrength.ts';
import { areSwitchedOff } from '../cluster/decide/groupInstances.ts';
import { addStoringFailure, explain } from '../executions/decide/explainError.ts';
import { readFailure } from '../executions/readFailure.ts';
import { amendResumption, explainSilence, explainSwitchOff, readWaysOut } from '../halts/haltFacts.ts';
import { readInTime } from '../halts/readInTime.ts';
import { buildLock } from '../lock/decide/lockRules.ts';
import { lockFactsOf } from '../lock/lockHolder.ts';
import type { Handler } from '../operations.ts';

const attempts = 3;

/**
 * Takes the operation lock for an execution, also from one that has ended (`mayTakeOver`): an operator resumes an
 * operation by starting its machine again.
 * @throws Fault `LockHeld`, with the holder
 */
export const takeLock: Handler<'takeLock'> = async (request) => {
  const { execution, purpose } = request;
  const cluster = environment('CLUSTER');
  for (let attempt = 1; ; attempt++) {
    const before = await readItem('lock');
    const { lock, holderEnded } = await lockFactsOf(before, execution);
    const nowMs = Date.now();
    const after = buildLock(lock, { ...request, cluster, nowMs, holderEnded });
    if (await replaceLock(before, after)) {
      if (before?.token !== after.token)
        await auditTaken(execution, purpose, new Date(nowMs).toISOString(), before, after);
      if (lock?.holder !== undefined && lock.token !== after.token) await endAlarmOfHalt(cluster, execution, nowMs);
      return { token: after.token };
    }
    // Another execution changed the lock in the meantime. The next attempt reads it again.
    if (attempt === attempts)
      throw new Fault(
        'LockHeld',
        `the operation lock of cluster ${cluster} changed during each of ${attempts} attempts to take it: start the execution again`,
      );
  }
};

/**
 * Publishes that the lock has a new holder, as a line of the function's log. That ends the alarm of the halt, so that
 * another halt notifies again (infra/cdk/monitoring/alarms.ts).
 */
async function endAlarmOfHalt(cluster: string, execution: string, atMs: number): Promise<void> {
  // The task of a stopped execution can still run, and has then left another halt.
  if (await hasEnded(execution).catch(fallBackTo(true))) return;
  process.stdout.write(`${JSON.stringify(metricRecord({ LockHeldFor: 0 }, { cluster, member: null, atMs }))}\n`);
}

async function auditTaken(
  who: string,
  why: string,
  at: string,
  before: LockRecord | null,
  after: LockRecord,
): Promise<void> {
  const what = `lock taken with token ${after.token}`;
  await audit({ event: 'lock', at, who, what, why, before, after }, `lock-${after.token}`);
}

/** Releases the lock if this holder has it with this token. Otherwise nothing changes. */
export const releaseLock: Handler<'releaseLock'> = async ({ execution, token }) => {
  const before = await readItem('lock');
  if (before?.holder === execution && before.token === token) await freeLock(before, execution, before.purpose ?? '');
  return { released: true };
};

/** Frees the lock if it still has this holder and token, and returns whether it did. */
export async function freeLock(before: LockRecord, who: string, why: string): Promise<boolean> {
  const { token } = before;
  const after = freed(before);
  if (!(await replaceLock(before, after))) return false;
  const at = new Date().toISOString();
  const what = `lock with token ${token} released`;
  await audit({ event: 'lock', at, who, what, why, before, after }, `unlock-${token}`);
  return true;
}

/** Returns the error that a state machine caught as data, and as sentences for the console. */
export const explainFailure: Handler<'explainFailure'> = async ({ failure: caught, halting, isNested, stateInput }) => {
  const found = await explainSwitchOff(addStoringFailure(await readFailure(caught), stateInput?.notStored));
  if (halting === undefined) return explain(await explainSilence(found));
  const lock = await readInTime(readItem('lock'));
  const failure = amendResumption(found, lock);
  if (isNested) return { ...explain(failure), ...summarizeFailedStep(halting, failure, lock) };
  const [withSilence, groups, ways] = await Promise.all([
    explainSilence(failure),
    lock?.instances && readInTime(readGroups()),
    lock?.holder === halting && !isOfMaintenance(halting) ? readWaysOut(lock, halting) : undefined,
  ]);
  const lost = groups && !areSwitchedOff(groups) ? listDeparted(lock?.instances ?? [], groups) : [];
  return {
    ...explain(withSilence),
    ...summarizeHalt(halting, failure, { lock, lost, ways }),
    // The definitions, also those of 2.0, put this after "start MACHINE with".
    actions: 'an input that status names',
  };
};
