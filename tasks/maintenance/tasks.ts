/** The tasks of Maintenance. The function of RotateInstances runs them, since it has most of their permissions. */

import type { WayOut } from '#model/reports/wayOut.ts';
import { lockAccess, type Permissions } from '../permissions.ts';
import { replacementTasks } from '../rotation/tasks.ts';
import type { Caught } from '../sharedTasks.ts';

export interface MaintenanceTasks {
  checkMaintenance: { input: { request: unknown; execution: string }; output: Run };
  freeOwnLock: {
    /** `progress` is the whole state, because `failure` can be absent. */
    input: { execution: string; run: Run; progress: { failure?: Caught } };
    output: { freed: boolean };
  };
  chooseMaintenance: {
    input: { execution: string; run: Run; tried: readonly string[] };
    output: NextStep & { report: MaintenanceReport };
  };
}

export interface Run {
  /** ISO 8601. No member is begun after it. */
  readonly until: string;
  readonly dryRun: boolean;
  readonly scheduled: boolean;
}

/** Work for RollingUpgrade (`patch`) or RotateInstances. */
export interface Job {
  readonly name: 'retirement' | 'patch' | 'newImage' | 'oldImage';
  readonly text: string;
  /** Of that machine. */
  readonly input: { readonly to?: string; readonly instances?: readonly string[]; readonly [field: string]: unknown };
}

export interface NextStep {
  readonly step: 'rotate' | 'upgrade' | 'takeBack' | 'wait' | 'checked' | 'done' | 'unfinished';
  readonly input?: Job['input'];
  readonly tried: readonly string[];
}

/** The output of an execution, in sentences. */
export interface MaintenanceReport {
  readonly pending: readonly string[];
  /** Work that is still due. */
  readonly steps: readonly string[];
  /** Why it cannot start now. */
  readonly waitsFor: readonly string[];
  /** About the patch release that is due, and clients that cannot connect again after the work. Absent if there are none. */
  readonly warnings?: readonly string[];
  /** Of `waitsFor` and `warnings`. */
  readonly ways?: readonly WayOut[];
}

const stopAccess = [
  ...lockAccess,
  'describeMaintenances',
  'describeRotations',
  'describeUpgrades',
  'readFailedMaintenance',
] as const;

export const maintenanceTasks: Permissions<MaintenanceTasks> = {
  checkMaintenance: lockAccess,
  freeOwnLock: [...replacementTasks.restoreGroup, ...stopAccess, 'changeImage', 'sendCommand', 'describeAlarms'],
  chooseMaintenance: [
    ...stopAccess,
    'describeGroup',
    'describeInstances',
    'readImages',
    'sendCommand',
    'listReleases',
    'readClientCertificates',
    'describeAlarms',
  ],
};
