/**
 * Every task of the state machines, with its input, output and permissions. Each operation has one Lambda function that
 * runs its tasks. `tasks/OPERATION/index.ts` maps task names to handlers.
 */

import { type AdoptionTasks, adoptionTasks } from './adoption/tasks.ts';
import { type BootstrapTasks, bootstrapTasks } from './bootstrap/tasks.ts';
import type { SignerTasks } from './certificates/tasks.ts';
import { type DrillTasks, drillTasks } from './drill/tasks.ts';
import { type MaintenanceTasks, maintenanceTasks } from './maintenance/tasks.ts';
import type { Permission } from './permissions.ts';
import { type RecoveryTasks, recoveryTasks } from './recovery/tasks.ts';
import { type RegionTasks, regionTasks } from './regions/tasks.ts';
import { type RotationTasks, replacementTasks, rotationTasks } from './rotation/tasks.ts';
import { type SharedTasks, sharedTasks } from './sharedTasks.ts';
import { type TlsTasks, tlsTasks } from './tls/tasks.ts';
import { type UpgradeTasks, upgradeTasks } from './upgrade/tasks.ts';

/** Input and output of each task. In a workflow, the values of the input may be JSONPaths. */
export interface Tasks
  extends AdoptionTasks,
    BootstrapTasks,
    DrillTasks,
    MaintenanceTasks,
    SharedTasks,
    RecoveryTasks,
    RegionTasks,
    RotationTasks,
    TlsTasks,
    UpgradeTasks,
    SignerTasks {}

export type TaskName = keyof Tasks;

export type Handler<Name extends TaskName> = (input: Tasks[Name]['input']) => Promise<Tasks[Name]['output']>;

const { takeLock, releaseLock, storeRelease, explainFailure, awaitHealthyCluster, halt, takeLockAgain } = sharedTasks;
const underLock = { takeLock, releaseLock, explainFailure };
const { findLoss, checkStrength } = sharedTasks;
const resumable = { ...underLock, awaitHealthyCluster, halt, takeLockAgain, findLoss, checkStrength };
const { chooseMeasuringInstances, measureRoundTrips, recordTiming } = regionTasks;
const { awaitNewMember, awaitNewMemberHealth, awaitMemberGone, restoreGroup } = replacementTasks;

/** Operation -> task name -> permissions. The function's role has the permissions of all its tasks. */
export const operations = {
  bootstrap: {
    ...bootstrapTasks,
    storeRelease,
    explainFailure,
    chooseMeasuringInstances,
    measureRoundTrips,
    recordTiming,
  },
  upgrade: {
    ...upgradeTasks,
    ...resumable,
    storeRelease,
    ...replacementTasks,
    explainFailure: [...explainFailure, 'readFailedHops'],
  },
  rotation: { ...rotationTasks, ...maintenanceTasks, ...resumable },
  tls: { ...tlsTasks, ...underLock, explainFailure: [...explainFailure, 'readFailedReconfigurations'] },
  // A drill needs the permission to terminate a member, which no second role should get.
  recovery: { ...recoveryTasks, ...drillTasks, ...underLock, restoreGroup },
  adoption: { ...adoptionTasks, ...underLock, storeRelease },
  regions: { ...regionTasks, ...resumable, awaitNewMember, awaitNewMemberHealth, awaitMemberGone },
} as const satisfies Readonly<Record<string, Readonly<Partial<Record<TaskName, readonly Permission[]>>>>>;

export type Operation = keyof typeof operations;
