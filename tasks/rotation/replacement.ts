/** Handlers of the tasks that replace instances, for RotateInstances and RollingUpgrade. */

import type { Handlers } from '../steps/dispatch.ts';
import { awaitMemberGone, awaitNewMember, awaitNewMemberHealth } from '../steps/memberWaits.ts';
import { handler as chooseInstance } from './chooseInstance.ts';
import { handler as restoreGroup } from './restoreGroup.ts';
import { addInstance, beginRotation, recordReplacement, terminateInstance } from './steps.ts';
import type { replacementTasks } from './tasks.ts';

export const replacement: Handlers<keyof typeof replacementTasks> = {
  beginRotation,
  chooseInstance,
  addInstance,
  awaitNewMember,
  awaitNewMemberHealth,
  terminateInstance,
  awaitMemberGone,
  recordReplacement,
  restoreGroup,
};
