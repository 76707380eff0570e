/** The Lambda function of MultiregionMigration. */

import { regions } from '../aws/regions.ts';
import { withSummary } from '../executions/decide/withSummary.ts';
import { withWaysOut } from '../halts/haltFacts.ts';
import type { Handler } from '../operations.ts';
import { dispatch, type HandlersOf, type TaskEvent } from '../steps/dispatch.ts';
import * as memberWaits from '../steps/memberWaits.ts';
import * as resumable from '../steps/resumable.ts';
import * as underLock from '../steps/underLock.ts';
import { warnOfClients } from '../steps/warnOfClients.ts';
import { handler as abandonRegionChange } from './abandonRegionChange.ts';
import { readRegionRequest } from './decide/regionRequest.ts';
import { summarizePlan } from './decide/summaries.ts';
import { handler as finishRegionChange } from './finishRegionChange.ts';
import { addMember, chooseMove, removeMember } from './moves.ts';
import { handler as planRegionChange } from './planRegionChange.ts';
import {
  allowJoining,
  awaitTiming,
  beginRegionChange,
  changeTiming,
  checkRegionRedrive,
  disableRegion,
  enableRegion,
} from './steps.ts';
import { chooseMeasuringInstances, measureRoundTrips, recordTiming } from './timing.ts';

const plan: Handler<'planRegionChange'> = async (input) => {
  const planned = await withWaysOut(warnOfClients(planRegionChange))(input);
  return withSummary(planned, summarizePlan(planned, input.request));
};

const tasks: HandlersOf<'regions'> = {
  ...underLock,
  ...resumable,
  ...memberWaits,
  chooseMeasuringInstances,
  measureRoundTrips,
  recordTiming,
  checkRegionChange: async ({ request }) => readRegionRequest(request, regions().length),
  checkRegionRedrive,
  planRegionChange: plan,
  beginRegionChange,
  enableRegion,
  changeTiming,
  awaitTiming,
  allowJoining,
  chooseMove,
  addMember,
  removeMember,
  disableRegion,
  finishRegionChange,
  abandonRegionChange,
};

export const handler = (event: TaskEvent): Promise<unknown> => dispatch(tasks, event);
