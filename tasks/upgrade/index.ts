/** The Lambda function of RollingUpgrade and UpgradeHop. */

import { withSummary } from '../executions/decide/withSummary.ts';
import { withWaysOut } from '../halts/haltFacts.ts';
import type { Handler } from '../operations.ts';
import { replacement } from '../rotation/replacement.ts';
import { dispatch, type HandlersOf, type TaskEvent } from '../steps/dispatch.ts';
import { resumeAndReleaseLock } from '../steps/rebalancing.ts';
import * as resumable from '../steps/resumable.ts';
import { handler as storeRelease } from '../steps/storeRelease.ts';
import * as underLock from '../steps/underLock.ts';
import { warnOfClients } from '../steps/warnOfClients.ts';
import { checkAlarms, checkAlarmsAndStrength } from './alarmGate.ts';
import { handler as chooseHop } from './chooseHop.ts';
import { summarizePlan } from './decide/summaries.ts';
import { checkAndChooseInstance } from './hopConditions.ts';
import { findCrashesOrLoss } from './laterCrashes.ts';
import * as memberCommands from './memberCommands.ts';
import { allowJoiningAs, restoreGroup, stopJoining } from './membership.ts';
import { handler as planUpgrade } from './planUpgrade.ts';
import {
  awaitHealthyCluster,
  beginUpgrade,
  checkUpgrade,
  checkUpgradeRedrive,
  chooseMember,
  finishUpgrade,
  recordHop,
} from './steps.ts';
import { watchV2Clients } from './v2Clients.ts';

const planWithSummary: Handler<'planUpgrade'> = async (input) => {
  const plan = await warnOfClients(planUpgrade, ({ order }) => order.map(({ member }) => member))(input);
  return withSummary(plan, summarizePlan(plan, input.request));
};

const tasks: HandlersOf<'upgrade'> = {
  ...replacement,
  ...underLock,
  ...resumable,
  ...memberCommands,
  allowJoiningAs,
  stopJoining,
  restoreGroup,
  releaseLock: resumeAndReleaseLock,
  checkUpgrade,
  checkUpgradeRedrive,
  planUpgrade: withWaysOut(planWithSummary),
  beginUpgrade,
  chooseHop,
  awaitHealthyCluster,
  chooseMember,
  chooseInstance: checkAndChooseInstance,
  watchV2Clients,
  checkAlarms,
  findLoss: findCrashesOrLoss,
  checkStrength: checkAlarmsAndStrength,
  recordHop,
  finishUpgrade,
  storeRelease,
};

export const handler = (event: TaskEvent): Promise<unknown> => dispatch(tasks, event);
