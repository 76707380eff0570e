/** The handlers of Drill. */
import type { Handlers } from '../steps/dispatch.ts';
import { drillInput } from './decide/drillRequest.ts';
import { handler as planDrill } from './planDrill.ts';
import * as steps from './steps.ts';
import type { DrillTasks } from './tasks.ts';

export const drill: Handlers<keyof DrillTasks> = {
  checkDrill: async ({ request }) => drillInput.read(request),
  planDrill,
  ...steps,
};
