/** The tasks that change the record of the adoption, and the old group. */

import { hash } from 'node:crypto';
import { type AdoptionRecord, hasReached } from '#model/record/adoption.ts';
import { Fault } from '#model/reports/faults.ts';
import { joinFindings } from '#model/reports/findings.ts';
import { describeError } from '../../agent/host/errors.ts';
import { epochClock, pollUntil } from '../../agent/host/poll.ts';
import { environment } from '../aws/environment.ts';
import { emptyGroup, findGroup, resumeProcesses, suspendProcesses } from '../aws/group.ts';
import { audit, protectTable, readItem, writeBootstrapOnce } from '../aws/record.ts';
import { homeRegion } from '../aws/regions.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { renewLease } from '../lock/lease.ts';
import { readOwnRecord, writeOwnRecord } from '../lock/operationRecord.ts';
import type { Handler } from '../operations.ts';
import type { LockHolder } from '../sharedTasks.ts';
import { buildAdoptionReport, buildBegunAdoption } from './decide/adoptionPhases.ts';
import { describeDeclinedPart } from './decide/declined.ts';
import { emptiesGroup } from './decide/oldGroup.ts';
import { oldMemberProblems } from './listedOldMembers.ts';
import type { AdoptionProgress } from './tasks.ts';

/**
 * Begins the adoption, or takes over the one of an earlier execution.
 * @throws Fault `PreflightFailed` if the phase does not allow the action
 */
export const beginAdoption: Handler<'beginAdoption'> = async (input) => {
  const { execution, token, request, plan } = input;
  await renewLease(input);
  const cluster = environment('CLUSTER');
  const before = await readItem('adoption');
  const fresh = plan.old && { phase: 'preparing' as const, old: plan.old, beganAt: new Date().toISOString() };
  const begun = before?.token === token ? before : buildBegunAdoption(before, request, fresh);
  if (begun === null) return toProgress(null);
  const empties = emptiesGroup(begun, request, (await readItem('settings')) ?? {});
  const { hadConfirmation, ...state } = begun;
  const confirmation = request.isConfirmed || (request.action === 'resume' && hadConfirmation);
  const record: AdoptionRecord = {
    ...state,
    cluster,
    item: 'adoption',
    token,
    execution,
    emptiesGroup: empties,
    ...(confirmation && { hadConfirmation: true }),
  };
  await write(before, record);
  // After the item `adoption`, which keeps the instances from joining.
  if (record.phase === 'preparing') await createCluster(record);
  return toProgress(record);
};

/** Writes the items that ClusterBootstrap writes for other clusters. */
async function createCluster({ cluster, token, execution, old, beganAt }: AdoptionRecord): Promise<void> {
  const settled = old.transport;
  await writeOwnRecord({ cluster, item: 'transport', token, execution, settled, beganAt, endedAt: beganAt });
  await writeBootstrapOnce({
    cluster,
    item: 'bootstrap',
    adopted: true,
    members: [],
    etcdVersion: old.etcdVersion,
    clusterToken: `${cluster}-${hash('sha256', execution).slice(0, 16)}`,
    writtenAt: beganAt,
    writtenBy: execution,
    createdAt: beganAt,
  });
  await protectTable();
}

export const recordAdoptionPhase: Handler<'recordAdoptionPhase'> = ({ phase, ...holder }) =>
  changeRecord(holder, (before) =>
    hasReached(before, phase) ? {} : { phase, ...(phase === 'serving' && { hasSwitched: true }) },
  );

/** Passes the point of no return, if the operator has confirmed it and no client would fail. */
export const confirmAdoption: Handler<'confirmAdoption'> = ({ request, inUse, ...holder }) => {
  const passes = request.isConfirmed && (inUse.length === 0 || request.ignore.includes('clients'));
  return changeRecord(holder, () => ({ inUse, ...(passes && { phase: 'removing' }) }));
};

/** @throws Fault `PreflightFailed` instead of terminating instances that may be members */
export const changeOldGroup: Handler<'changeOldGroup'> = async (input) => {
  await renewLease(input);
  const { old } = await readOwnRecord('adoption', input.token);
  const { group } = old;
  if (group === undefined) return { group: null };
  const problems = input.change === 'empty' ? await oldMemberProblems(input.execution, old) : [];
  if (problems.length > 0)
    throw new Fault(
      'PreflightFailed',
      joinFindings(problems, `the old Auto Scaling group was not emptied (${group.name}): `),
    );
  const changes = { suspend: suspendProcesses, resume: resumeProcesses };
  if (input.change === 'empty') await emptyGroup(homeRegion(), group.name);
  else await changes[input.change](homeRegion(), group.suspends, group.name);
  return { group: group.name };
};

export const reportAdoption: Handler<'reportAdoption'> = async (input) => {
  await renewLease(input);
  const [adoption, settings] = await Promise.all([readItem('adoption'), readItem('settings')]);
  const report = buildAdoptionReport(environment('CLUSTER'), adoption, input.request, settings?.legacyNames);
  const group = adoption?.phase === 'finished' ? adoption.old.group?.name : undefined;
  const running = group === undefined ? null : await whyStillRunning(group);
  const declined = adoption && describeDeclinedPart(adoption, input.request, running);
  // An operator who has skipped the dry run has not seen them.
  const warnings = report.phase === 'serving' ? (input.plan?.warnings ?? []) : [];
  return { ...report, ...(warnings.length > 0 && { warnings }), ...(declined && { declined }) };
};

/** Part of the 85 s that the task has. */
const terminatesWithinMs = 60_000;

/**
 * Waits until an emptied group terminates its instances. Returns why some may still run; null if none does. A group
 * keeps instances that are protected from scale-in or on standby, and all while `Terminate` is suspended (Auto Scaling
 * guide: instance scale-in protection; suspend and resume processes).
 */
async function whyStillRunning(name: string): Promise<string | null> {
  const read = () =>
    findGroup(homeRegion(), name).then(
      (group) => {
        const staying = group === null ? [] : stayingIds([group]);
        return staying.length === 0 ? null : `${name} has the size 0, but does not terminate ${staying.join(', ')}`;
      },
      (error: Error) => `the instances of ${name} cannot be read (${describeError(error)})`,
    );
  const patience = { everyMs: 2_000, withinMs: terminatesWithinMs, clock: epochClock, isInclusive: true };
  return pollUntil(patience, read, (why) => why === null);
}

async function changeRecord(
  holder: LockHolder,
  of: (before: AdoptionRecord) => Partial<AdoptionRecord>,
): Promise<AdoptionProgress> {
  await renewLease(holder);
  const before = await readOwnRecord('adoption', holder.token);
  const after = { ...before, ...of(before) };
  await write(before, after);
  return toProgress(after);
}

async function write(before: AdoptionRecord | null, after: AdoptionRecord): Promise<void> {
  await writeOwnRecord(after);
  if (before?.phase === after.phase) return;
  const entry = { at: new Date().toISOString(), who: after.execution, why: 'AdoptCluster', after };
  await audit({ ...entry, what: `adoption entered the phase ${after.phase}` }, `adoption-${after.phase}`);
}

function toProgress(adoption: AdoptionRecord | null): AdoptionProgress {
  const { phase = 'none', old, emptiesGroup: empties = false } = adoption ?? {};
  return { phase, etcdVersion: old?.etcdVersion ?? '', emptiesGroup: empties, round: 1 };
}
