/** Reads what a recovery needs to know about the instances and the record, whatever the request is. */

import { listDifferingMembers } from '#model/data/memberData.ts';
import type { LogEndRecord } from '#model/record/recoveryRecord.ts';
import { Fault, getWays } from '#model/reports/faults.ts';
import { createAuthReader } from '../../../agent/host/authParts.ts';
import { describeError, fallBackTo } from '../../../agent/host/errors.ts';
import { readCertifiedClients, readHasRevocations } from '../../aws/authorityRecord.ts';
import { environment } from '../../aws/environment.ts';
import { readItem } from '../../aws/record.ts';
import { SilentRegion } from '../../aws/silentRegion.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';
import { readRecentLogEnd } from '../../cluster/readRecordedMembers.ts';
import { adviseToStop, lockProblems } from '../../lock/decide/lockRules.ts';
import { readLockFacts } from '../../lock/lockHolder.ts';
import type { RecordedAuth } from '../decide/authPlan.ts';
import type { PhaseFacts } from '../decide/recoveryPhase.ts';
import { listAdoptionObstacles, type RecoveryFacts } from '../decide/recoveryPlan.ts';
import { refuseRecovery } from '../decide/refusalWays.ts';
import { decideServing, type Serving } from '../decide/serving.ts';
import { readCopies } from './copies.ts';
import { findForeignMembers, findInstances } from './findInstances.ts';
import { requireSilentRegion, whyOldClusterMayContinue } from './unfencedRegions.ts';

export type ClusterFacts = PhaseFacts &
  Pick<RecoveryFacts, 'instances' | 'isUnwanted' | 'operationObstacles' | 'logEnds' | 'differing' | 'foreign'>;

/**
 * @param givingUp the input `giveUpRegion`
 * @throws Fault `PreflightFailed` if the instances cannot be listed, or a quorum cannot be stopped; Error if the record cannot be read
 */
export async function readCluster(execution: string, givingUp?: string): Promise<ClusterFacts> {
  if (givingUp !== undefined) await requireSilentRegion(givingUp);
  const foundInstances = await findInstances(execution, givingUp).catch((error: Error) => {
    const next = error instanceof SilentRegion ? '' : '. Repair that, then start the recovery again';
    const text = `the instances cannot be listed, so members may still run${next}: ${describeError(error)}`;
    throw new Fault('PreflightFailed', text, { ways: getWays(error) });
  });
  const { reports } = foundInstances;
  const danger = await whyOldClusterMayContinue(reports, givingUp);
  if (danger !== null) throw refuseRecovery(environment('CLUSTER'), danger);
  const [recovering, dormant, { lock, holderEnded }, archive] = await Promise.all([
    readItem('recovering'),
    readItem('dormant'),
    readLockFacts(execution),
    readItem('archive'),
  ]);
  const logEndRecords = await readLogEnds(reports);
  const memberNames = [
    ...reports.flatMap(({ description }) => description?.member?.members.map(({ name }) => name) ?? []),
    ...[...logEndRecords.values()].flatMap(({ voters }) => voters),
  ];
  const lockedBy = lockProblems({ lock, holderEnded }, (lock && adviseToStop(lock)) ?? undefined);
  return {
    ...foundInstances,
    cluster: environment('CLUSTER'),
    serving: decideServing(reports, [...logEndRecords.values()]),
    recovering,
    copies: recovering === null ? [] : await readCopies(recovering),
    dormant,
    lock,
    archive,
    operationObstacles: [...lockedBy, ...listAdoptionObstacles(await readItem('adoption'))],
    logEnds: logEndRecords,
    differing: listDifferingMembers(await readItem('data')),
    foreign: await findForeignMembers(memberNames, archive?.clusterId),
  };
}

/** Returns the recent items `log#<member>`, by the name of the member. */
export async function readLogEnds(reports: readonly MemberReport[]): Promise<ReadonlyMap<string, LogEndRecord>> {
  const logEndRecords = reports.map(async ({ instanceId }) => {
    const end = await readRecentLogEnd(instanceId);
    return end !== null ? [[instanceId, end] as const] : [];
  });
  return new Map((await Promise.all(logEndRecords)).flat());
}

/** Returns whether the members serve. Reads their items `log#<member>` only if their reports leave that open. */
export async function readServing(reports: readonly MemberReport[]): Promise<Serving> {
  const serving = decideServing(reports, []);
  return serving.verdict === 'unknown' ? decideServing(reports, [...(await readLogEnds(reports)).values()]) : serving;
}

/** Reads the settings and records of auth. A failure to list the client certificates does not stop a recovery. */
export async function readAuthFacts(): Promise<RecordedAuth> {
  const readAuth = createAuthReader(readItem);
  const [settings, auth, access, bootstrap, transport, clients, hasRevocations] = await Promise.all([
    readItem('settings'),
    readAuth(),
    readItem('access'),
    readItem('bootstrap'),
    readItem('transport'),
    readCertifiedClients().catch(fallBackTo(null)),
    // Unknown: the plan warns if the release would ignore them.
    readHasRevocations().catch(fallBackTo(true)),
  ]);
  return { settings, auth, access, bootstrap, transport, clients, hasRevocations };
}
