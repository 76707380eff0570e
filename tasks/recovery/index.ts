/** The Lambda function of RecoverCluster, RestoreKeys, TestRestore and Drill, and of the setting `restoreFrom`. */

import { drill } from '../drill/index.ts';
import { handler as restoreGroup } from '../rotation/restoreGroup.ts';
import { dispatch, type HandlersOf, type TaskEvent } from '../steps/dispatch.ts';
import * as underLock from '../steps/underLock.ts';
import { warnOfClients } from '../steps/warnOfClients.ts';
import { handler as removeExpired } from './archive/removeExpired.ts';
import { handler as checkClone } from './clones/checkClone.ts';
import { handler as restoreClone } from './clones/restoreClone.ts';
import { handler as checkRecovered } from './cluster/checkRecovered.ts';
import * as members from './cluster/members.ts';
import { handler as storeRecoveredData } from './cluster/storeRecoveredData.ts';
import { keysInput } from './decide/keysRequest.ts';
import { summarizeKeys } from './decide/keysSummary.ts';
import { recoveryInput } from './decide/recoveryRequest.ts';
import * as keys from './keys/keys.ts';
import { handler as planRecovery } from './planning/planRecovery.ts';
import { beginInvocation, type Invocation } from './restoring/functionTime.ts';
import { checkCopy, recordFailedCopy } from './testing/checkCopy.ts';
import { checkBackup, recordFailedTest, requestBackup } from './testing/requestBackup.ts';
import { handler as testRestore } from './testing/testRestore.ts';

const tasks: HandlersOf<'recovery'> = {
  ...underLock,
  ...members,
  ...drill,
  checkRecovery: async ({ request }) => recoveryInput.read(request, Date.now()),
  planRecovery: warnOfClients(planRecovery),
  restoreGroup,
  storeRecoveredData,
  checkRecovered,
  checkKeys: async ({ request }) => keysInput.read(request, Date.now()),
  ...keys,
  summarizeKeys: async ({ restored }) => summarizeKeys(restored),
  restoreClone,
  checkClone,
  testRestore,
  requestBackup,
  checkBackup,
  recordFailedTest,
  removeExpired,
  checkCopy,
  recordFailedCopy,
};

export function handler(event: TaskEvent, invocation?: Invocation): Promise<unknown> {
  beginInvocation(invocation);
  return dispatch(tasks, event);
}
