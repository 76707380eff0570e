/** The steps of MigrateToTls, in their order. */

import { Fault } from '#model/reports/faults.ts';
import { joinFindings } from '#model/reports/findings.ts';
import { clusterTransport } from '#model/security/transport.ts';
import { environment, memberHealthyTimeoutMs } from '../aws/environment.ts';
import { readGroups } from '../aws/group.ts';
import { audit, readItem } from '../aws/record.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { failIfSwitchedOff } from '../cluster/lostInstances.ts';
import { readSettledFacts, retryTransientProblems, surveyMembers } from '../cluster/queryAgents.ts';
import { readFacts } from '../cluster/readFacts.ts';
import { securityCommandId } from '../executions/decide/commandIds.ts';
import { lockProblems } from '../lock/decide/lockRules.ts';
import { renewLease, startUnderLock } from '../lock/lease.ts';
import { readLockFacts } from '../lock/lockHolder.ts';
import { readOwnRecord, writeOwnRecord } from '../lock/operationRecord.ts';
import type { Handler } from '../operations.ts';
import {
  buildBegunMigration,
  buildEndedMigration,
  buildMigrationPlan,
  chooseNextTransport,
  findServedTransport,
  migrationProblems,
} from './decide/tlsMigration.ts';
import type { MigrationPlan } from './tasks.ts';

/**
 * Checks whether the members can be reconfigured now, and returns the plan.
 * @throws Fault `PreflightFailed`, with all reasons
 */
export const planTlsMigration: Handler<'planTlsMigration'> = async ({ execution, request }) => {
  const cluster = environment('CLUSTER');
  if (request.action === 'abandon') return planAbandonment(execution, cluster);
  const { facts, problems } = await readSettledFacts(
    () => readFacts(execution),
    (current) => migrationProblems(current, request.to),
  );
  // A resumed migration may start with an unhealthy member: its step repairs the member or reports the reason.
  const passing = facts.holderEnded ? [] : problems.passing;
  const all = [...problems.lasting, ...passing];
  if (all.length > 0)
    throw new Fault('PreflightFailed', joinFindings(all, `cluster ${cluster} cannot be reconfigured: `));
  return buildMigrationPlan(facts, request, cluster);
};

/** Plans to abandon a halted migration. It needs no answer from members, so that it works in every state of them. */
async function planAbandonment(execution: string, cluster: string): Promise<MigrationPlan> {
  const [{ lock, holderEnded }, record, bootstrap] = await Promise.all([
    readLockFacts(execution),
    readItem('transport'),
    readItem('bootstrap'),
  ]);
  const lockedBy = lockProblems({ lock, holderEnded });
  if (lockedBy.length > 0) throw new Fault('PreflightFailed', joinFindings(lockedBy));
  const from = clusterTransport(bootstrap, record).settled;
  const steps = ['The members stay as they are, and the lock is released.'];
  return { cluster, from, to: record?.moving ?? from, transports: [], order: [], steps };
}

/**
 * Records the target of the migration. From now on, agents use TLS with members that support it, and HTTP with all
 * others.
 */
export const beginTlsMigration: Handler<'beginTlsMigration'> = async (input) => {
  const { execution, token, request, plan } = input;
  await renewLease(input);
  const before = await readItem('transport');
  if (before?.token === token) return { beganAt: before.beganAt };
  const now = new Date().toISOString();
  const { from, to } = plan;
  const begun = buildBegunMigration(before, { cluster: environment('CLUSTER'), execution, token, now, from, to });
  // Without a migration to abandon, the agents must not take the cluster for one that is moving.
  const { moving: _, ...unmoved } = begun;
  const record = request.action === 'abandon' ? { ...(before ?? unmoved), token, execution } : begun;
  await writeOwnRecord(record);
  const what =
    request.action === 'abandon' ? `migration to ${to} abandoned` : `migration from ${from} to ${to} started`;
  await audit({ at: now, who: execution, what, why: 'MigrateToTls', before, after: record }, `migration-${token}`);
  return { beganAt: record.beganAt };
};

/**
 * Chooses the next transport from the members' current ones.
 * @throws Fault `MemberNotHealthy` if a member does not report its transport
 */
export const chooseTransport: Handler<'chooseTransport'> = async (input) => {
  const { execution, token, request } = input;
  await renewLease(input);
  const record = await readOwnRecord('transport', token);
  const surveys = await retryTransientProblems(async () => {
    const groups = await readGroups();
    failIfSwitchedOff(groups);
    const current = await surveyMembers(stayingIds(groups), execution);
    return { answer: current, passing: current.filter(({ survey }) => survey === null).map(({ problem }) => problem) };
  });
  const silent = surveys.filter(({ survey }) => survey === null);
  if (silent.length > 0)
    throw new Fault(
      'MemberNotHealthy',
      `the migration stopped before the next step: ${silent.map(({ instanceId, problem }) => `${instanceId} does not report its transport (${problem})`).join('; ')}`,
      { member: silent[0]?.instanceId },
    );
  const next = chooseNextTransport(surveys, request.to);
  const served = findServedTransport(surveys);
  // All members serve this transport, so clients can switch to it.
  if (next !== 'both' && record.settled !== served) await writeOwnRecord({ ...record, settled: served });
  const wanted = { transport: next ?? served, trusted: [], issuer: '' };
  return { step: next === null ? 'done' : 'reconfigure', wanted };
};

/**
 * Sends the command to use the target transport and certificates, and to become healthy again.
 * @throws Fault as startUnderLock
 */
export const reconfigureMember: Handler<'reconfigureMember'> = async (task) =>
  startUnderLock(task, task.member, {
    command: 'reconfigureMember',
    id: securityCommandId(task.execution, task.wanted, task.member),
    input: { ...task.wanted, timeoutMs: memberHealthyTimeoutMs() },
  });

/** Records the end, after which agents require the transport of their members. Returns the report. */
export const finishTlsMigration: Handler<'finishTlsMigration'> = async (input) => {
  const { execution, token, request, plan } = input;
  await renewLease(input);
  const before = await readOwnRecord('transport', token);
  const abandoned = request.action === 'abandon';
  const to = before.moving ?? before.settled;
  const endedAt = before.endedAt ?? new Date().toISOString();
  if (before.endedAt === undefined) {
    const record = buildEndedMigration(before, endedAt, abandoned);
    await writeOwnRecord(record);
    const what = `migration to ${to} ${abandoned ? 'abandoned' : 'ended'}`;
    await audit({ at: endedAt, who: execution, what, why: 'MigrateToTls', before, after: record }, `migrated-${token}`);
  }
  const { beganAt } = before;
  return { cluster: environment('CLUSTER'), from: plan.from, to, beganAt, endedAt, abandoned };
};
