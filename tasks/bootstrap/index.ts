/** The Lambda function of ClusterBootstrap. */

import { chooseMeasuringInstances, measureRoundTrips, recordTiming } from '../regions/timing.ts';
import { dispatch, type HandlersOf, type TaskEvent } from '../steps/dispatch.ts';
import { handler as storeRelease } from '../steps/storeRelease.ts';
import { explainFailure } from '../steps/underLock.ts';
import { dropLostMembers } from './lostMembers.ts';
import * as memberHealth from './memberHealth.ts';
import { checkRequest, findInstances, markCreated, readClusterRecord, writeBootstrapRecord } from './steps.ts';

const tasks: HandlersOf<'bootstrap'> = {
  checkRequest,
  readClusterRecord,
  findInstances,
  writeBootstrapRecord,
  ...memberHealth,
  dropLostMembers,
  markCreated,
  storeRelease,
  explainFailure,
  chooseMeasuringInstances,
  measureRoundTrips,
  recordTiming,
};

export const handler = (event: TaskEvent): Promise<unknown> => dispatch(tasks, event);
