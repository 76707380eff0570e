/** Handlers of the tasks of Maintenance. */

import { maintenanceSettings } from '../aws/environment.ts';
import type { Handlers } from '../steps/dispatch.ts';
import { handler as chooseMaintenance } from './chooseMaintenance.ts';
import { runOf } from './decide/maintenanceRequest.ts';
import { handler as freeOwnLock } from './freeOwnLock.ts';
import { recordResumption } from './stops.ts';
import type { MaintenanceTasks } from './tasks.ts';

export const maintenance: Handlers<keyof MaintenanceTasks> = {
  async checkMaintenance({ request, execution }) {
    const run = runOf(request, maintenanceSettings().window, Date.now());
    if (!run.dryRun && !run.scheduled) await recordResumption(execution);
    return run;
  },
  freeOwnLock,
  chooseMaintenance,
};
