/** The Lambda function of MigrateToTls, RotateCertificateAuthority and ReconfigureMembers. */

import { readGroups } from '../aws/group.ts';
import { chooseNextMember } from '../steps/awaitNextMember.ts';
import { dispatch, type HandlersOf, type TaskEvent } from '../steps/dispatch.ts';
import { resumeAndReleaseLock, suspendRebalancing } from '../steps/rebalancing.ts';
import * as underLock from '../steps/underLock.ts';
import { warnOfClients } from '../steps/warnOfClients.ts';
import { authorityInput } from './decide/authorityRequest.ts';
import { reconfigureTo } from './decide/memberSecurity.ts';
import { tlsMigrationInput } from './decide/tlsMigrationRequest.ts';
import {
  beginTlsMigration,
  chooseTransport,
  finishTlsMigration,
  planTlsMigration,
  reconfigureMember,
} from './migrationSteps.ts';
import { handler as planAuthorityRotation } from './planAuthorityRotation.ts';

const tasks: HandlersOf<'tls'> = {
  ...underLock,
  releaseLock: resumeAndReleaseLock,
  async chooseMemberToReconfigure(input) {
    await suspendRebalancing(input, await readGroups());
    return chooseNextMember(input, reconfigureTo(input.wanted));
  },
  reconfigureMember,
  checkTlsMigration: async ({ request }) => tlsMigrationInput.read(request),
  planTlsMigration: warnOfClients(planTlsMigration, ({ order }) => order.map(({ member }) => member)),
  beginTlsMigration,
  chooseTransport,
  finishTlsMigration,
  checkAuthorityRotation: async ({ request }) => authorityInput.read(request),
  planAuthorityRotation: warnOfClients(planAuthorityRotation, ({ members }) => members.map(({ member }) => member)),
};

export const handler = (event: TaskEvent): Promise<unknown> => dispatch(tasks, event);
