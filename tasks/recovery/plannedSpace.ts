/** Compares the data that a recovery will probably choose with the quota and the volumes of the new members. */
import { type DataSize, spaceToRestore } from '#model/data/volumeSpace.ts';
import { Fault } from '#model/reports/faults.ts';
import { functionMemoryBytes, recoveryLimits } from '../aws/environment.ts';
import { readDescription } from './archive.ts';
import { readLeastSize } from './backupSize.ts';
import type { Outlook } from './decide/clientEffects.ts';
import {
  calculateSpace,
  type DataSpace,
  describeSpace,
  findFitRefusal,
  ignoreHint,
  listFitWarnings,
} from './decide/dataFit.ts';
import { estimateMemoryToRestore } from './decide/functionMemory.ts';
import type { RecoveryFacts } from './decide/recoveryPlan.ts';

export interface PlannedSpace {
  /** Of the plan. Empty if the size is unknown. */
  readonly fields: { readonly space?: DataSpace };
  readonly steps: readonly string[];
  readonly warnings: readonly string[];
}

type Facts = Pick<RecoveryFacts, 'cluster' | 'request' | 'from' | 'reports' | 'archived' | 'isContinued'>;

/**
 * A recovery of the newest state, and one that has begun, only get warnings: the cluster may be down.
 * @param outlook null: the data is already chosen
 * @throws Fault `PreflightFailed` if an earlier state does not fit on the volume
 */
export async function planSpace(facts: Facts, outlook: Outlook | null): Promise<PlannedSpace> {
  const { cluster, request, from, isContinued } = facts;
  const limits = recoveryLimits();
  const size = limits && outlook && (outlook.size ?? (await estimateLeastSize(facts)));
  if (limits === null || size === null) return { fields: {}, steps: [], warnings: [] };
  const mayRefuse = (request.to !== null || from !== null) && !isContinued && !request.ignore?.includes('space');
  const refusal = mayRefuse ? findFitRefusal(size, limits, ['volume']) : null;
  if (refusal !== null)
    throw new Fault('PreflightFailed', `cluster ${cluster} was not changed: ${refusal}. ${ignoreHint}`);
  const warnings = listFitWarnings(size, limits);
  if (size.databaseBytes === 0) return { fields: {}, steps: [], warnings };
  const memory = {
    functionMemoryNeededBytes: estimateMemoryToRestore(size),
    functionMemoryBytes: functionMemoryBytes(),
  };
  const space = { ...calculateSpace(size, limits), ...(outlook?.size && memory) };
  return { fields: { space }, steps: [describeSpace(space)], warnings };
}

/** Returns null if it is unknown. */
async function estimateLeastSize({ request, from, reports, archived }: Facts): Promise<DataSize | null> {
  if (from !== null) return findSmallest(await Promise.all(from.map((copy) => readLeastSize(copy))));
  const running = reports.flatMap(({ description }) => description?.database?.bytes ?? []);
  if (request.to === null && running.length > 0) return { databaseBytes: Math.max(...running), logBytes: 0 };
  return archived && readDescription(archived.backup.key).then(readLeastSize, () => null);
}

const findSmallest = (sizes: readonly DataSize[]): DataSize | null =>
  sizes.toSorted((a, b) => spaceToRestore(a) - spaceToRestore(b))[0] ?? null;
