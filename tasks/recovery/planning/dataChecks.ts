/** Checks the data that a recovery will probably choose, before any member is stopped: its alarms, replay and size. */

import { withoutOversized } from '#model/data/oversize.ts';
import { type DataSize, spaceToRestore } from '#model/data/volumeSpace.ts';
import { functionMemoryBytes, recoveryLimits } from '../../aws/environment.ts';
import { readDescription } from '../archive/archive.ts';
import { readLeastSize } from '../archive/backupSize.ts';
import type { ChosenState } from '../choosing/chooseState.ts';
import { describeAlarmSteps, findAlarmRefusal, listReportedAlarms } from '../decide/alarmPlan.ts';
import type { Outlook } from '../decide/clientEffects.ts';
import { calculateSpace, type DataSpace, describeSpace, findFitRefusal, listFitWarnings } from '../decide/dataFit.ts';
import { estimateMemoryToRestore } from '../decide/functionMemory.ts';
import type { RecoveryFacts } from '../decide/recoveryPlan.ts';
import { refuseRecovery } from '../decide/refusalWays.ts';
import type { Step } from '../decide/steps.ts';
import { checkState } from '../restoring/checkState.ts';
import type { RecoveryPlan } from '../tasks.ts';
import type { Origin, TestedState } from './outlook.ts';

/**
 * Returns etcd's alarms in the data, and the steps of the plan for them.
 * @param outlook null if the data is chosen already
 * @throws Fault `PreflightFailed` if the data is marked as corrupt, and the request does not accept that
 */
export function planAlarms(
  { cluster, request: { to, acceptCorrupt }, from, reports }: RecoveryFacts,
  outlook: Outlook | null,
): Pick<RecoveryPlan, 'acceptCorrupt' | 'alarms'> & { readonly steps: readonly Step[] } {
  const isOfMembers = outlook !== null && to === null && from === null;
  const alarms = outlook?.alarms ?? (isOfMembers ? listReportedAlarms(reports) : []);
  const refusal = findAlarmRefusal(alarms, acceptCorrupt);
  if (refusal !== null) throw refuseRecovery(cluster, refusal);
  return {
    ...(acceptCorrupt && { acceptCorrupt }),
    ...(alarms.length > 0 && { alarms }),
    steps: describeAlarmSteps(alarms),
  };
}

/**
 * Checks the archived state, if the recovery is expected to use it. Otherwise, the choice of the data does that.
 * @param origin null if the data is chosen already
 * @throws as checkState
 */
export async function checkPlannedState(
  { archived, isArchiveAhead }: { readonly archived: ChosenState | null; readonly isArchiveAhead: boolean },
  { ignore }: RecoveryFacts['request'],
  { until, whyUntested, ...tested }: TestedState,
  origin: Origin | null,
): Promise<RecoveryPlan['checkedState']> {
  if (archived === null || origin === null || !(origin.isOfArchive || isArchiveAhead)) return undefined;
  const revision = tested.revision ?? (origin.isOfArchive ? origin.revision : undefined);
  return {
    backup: archived.backup.key,
    warnings: await checkState(archived, { until, revision, ignore, whyUntested }),
  };
}

export interface PlannedSpace {
  /** Fields of the plan. Empty if the size is unknown. */
  readonly fields: { readonly space?: DataSpace };
  readonly steps: readonly string[];
  readonly warnings: readonly string[];
}

type SpaceFacts = Pick<RecoveryFacts, 'cluster' | 'request' | 'from' | 'reports' | 'archived' | 'isContinued'>;

/**
 * Compares the size of the data with the quota and the volumes of the new members. A recovery of the newest state, and
 * one that has begun, only get warnings: the cluster may be down.
 * @param outlook null: the data is already chosen
 * @throws Fault `PreflightFailed` if an earlier state does not fit on the volume
 */
export async function planSpace(facts: SpaceFacts, outlook: Outlook | null): Promise<PlannedSpace> {
  const { cluster, request, from, isContinued } = facts;
  const limits = recoveryLimits();
  const size = limits && outlook && (outlook.size ?? (await estimateLeastSize(facts)));
  if (limits === null || size === null) return { fields: {}, steps: [], warnings: [] };
  const mayRefuse = (request.to !== null || from !== null) && !isContinued && !request.ignore?.includes('space');
  const refusal = mayRefuse ? findFitRefusal(size, limits, ['volume'], request.ignore) : null;
  if (refusal !== null) throw refuseRecovery(cluster, refusal);
  const warnings = listFitWarnings(size, limits);
  if (size.databaseBytes === 0) return { fields: {}, steps: [], warnings };
  const memory = {
    functionMemoryNeededBytes: estimateMemoryToRestore(size),
    functionMemoryBytes: functionMemoryBytes(),
  };
  const space = { ...calculateSpace(size, limits), ...(outlook?.size && memory) };
  return { fields: { space }, steps: [describeSpace(space)], warnings };
}

/** Returns a lower bound for the size of data that was not restored; null if there is none. */
async function estimateLeastSize({ request, from, reports, archived }: SpaceFacts): Promise<DataSize | null> {
  if (from !== null) return findSmallest(await Promise.all(from.map((copy) => readLeastSize(copy))));
  const databases = reports.flatMap(({ description }) => description?.database ?? []);
  const databaseSizes = withoutOversized(databases).map(({ bytes }) => bytes);
  if (request.to === null && databaseSizes.length > 0)
    return { databaseBytes: Math.max(...databaseSizes), logBytes: 0 };
  return archived && readDescription(archived.backup.key).then(readLeastSize, () => null);
}

const findSmallest = (sizes: readonly DataSize[]): DataSize | null =>
  sizes.toSorted((a, b) => spaceToRestore(a) - spaceToRestore(b))[0] ?? null;
