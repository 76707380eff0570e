/** The Lambda function of AdoptCluster. */
import { environment } from '../aws/environment.ts';
import { dispatch, type HandlersOf, type TaskEvent } from '../steps/dispatch.ts';
import { handler as storeRelease } from '../steps/storeRelease.ts';
import * as underLock from '../steps/underLock.ts';
import { warnOfClients } from '../steps/warnOfClients.ts';
import { handler as commandAdoption } from './commandAdoption.ts';
import { checkAdoptionInput } from './decide/adoptionRequest.ts';
import * as phases from './phases.ts';
import { handler as planAdoption } from './planAdoption.ts';

const tasks: HandlersOf<'adoption'> = {
  ...underLock,
  ...phases,
  storeRelease,
  checkAdoption: async ({ request }) => checkAdoptionInput(request, environment('CLUSTER')),
  planAdoption: warnOfClients(planAdoption),
  commandAdoption,
};

export const handler = (event: TaskEvent): Promise<unknown> => dispatch(tasks, event);
