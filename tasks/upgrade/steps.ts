/** The small steps of RollingUpgrade and UpgradeHop, in their order. */

import type { UpgradeRecord } from '#model/record/record.ts';
import { Fault } from '#model/reports/faults.ts';
import { environment } from '../aws/environment.ts';
import { readGroups } from '../aws/group.ts';
import { audit, readItem } from '../aws/record.ts';
import { warnOfMissingData } from '../cluster/decide/alarmStates.ts';
import { warnOfZones } from '../cluster/decide/zones.ts';
import { chooseInputTimeMs } from '../executions/decide/executionNames.ts';
import { withSummary } from '../executions/decide/withSummary.ts';
import { requireResumable } from '../halts/checkRedrive.ts';
import { renewLease } from '../lock/lease.ts';
import { readOwnRecord, writeOwnRecord } from '../lock/operationRecord.ts';
import { recordReturn, withPauseAsEnd } from '../maintenance/stops.ts';
import type { Handler } from '../operations.ts';
import { isLate } from '../rotation/decide/rotationStep.ts';
import { awaitHealthAndChoose, chooseNextMember } from '../steps/awaitNextMember.ts';
import * as resumable from '../steps/resumable.ts';
import { findEarlyChoice } from './decide/earlyChoice.ts';
import { upgradeTo } from './decide/memberUpgrade.ts';
import { summarizeResult, summarizeStep, withWarnings } from './decide/summaries.ts';
import { buildBegunUpgrade, withFinishedHop } from './decide/upgradeRecord.ts';
import { buildRedrivenRequest, upgradeInput, withRecordedPause } from './decide/upgradeRequest.ts';
import { readHopCheck } from './hopConditions.ts';
import { restoreGroupAtEnd, setRepairs } from './membership.ts';
import type { Hop, UpgradeReport } from './tasks.ts';
import { refuseLateV2Clients } from './v2Clients.ts';

/** @throws InputFault */
export const checkUpgrade: Handler<'checkUpgrade'> = async (input) => {
  const request = upgradeInput.read(input.request, chooseInputTimeMs(input.execution, Date.now()));
  return request.action === 'resume' ? withRecordedPause(request, await readItem('upgrade')) : request;
};

/** Records the target, so that another execution can resume the upgrade after a crash. Idempotent. */
export const beginUpgrade: Handler<'beginUpgrade'> = async (input) => {
  const { execution, token, request, plan } = input;
  await renewLease(input, (lock) => ({ ...lock, ...(request.pauseBetweenHops && { pausesBetweenHops: true }) }));
  const before = await readItem('upgrade');
  // An abandonment releases the lock at once, and must work while a region does not answer.
  const open = (record: UpgradeRecord) => request.action === 'abandon' || setRepairs(input, record);
  if (before?.token === token) {
    await open(before);
    return { beganAt: before.beganAt };
  }
  const now = new Date().toISOString();
  // The earlier execution took the lock, but failed before it recorded an upgrade.
  if (request.action === 'abandon' && (before === null || before.endedAt !== undefined)) return { beganAt: now };
  // A member that crashes may report no release, and a rollback may find none that still has the patch.
  const left = [...plan.hops.map(({ from }) => from), ...plan.order.map(({ version }) => version)];
  await recordReturn(execution, left, plan.to);
  const record = buildBegunUpgrade(before, { cluster: environment('CLUSTER'), execution, token, now, request, plan });
  await writeOwnRecord(record);
  await open(record);
  const what = `${request.action === 'upgrade' ? 'upgrade' : `${request.action} of the upgrade`} to ${plan.to} started`;
  const { from } = plan.hops[0]?.kind === 'rollBack' ? record : plan;
  const hops = plan.hops.map(({ kind, to }) => `${kind} ${to}`);
  await audit(
    { event: 'version', at: now, who: execution, what, why: `upgrade from ${from}`, after: hops },
    `upgrade-${token}`,
  );
  return { beganAt: record.beganAt };
};

/** The replacement of instances sends no hop. A hop sends itself, of which the shared task declares only a part. */
export const awaitHealthyCluster: Handler<'awaitHealthyCluster'> = async ({ hop, previous = '', ...holder }) =>
  hop
    ? awaitHealthAndChoose({ ...holder, previous }, { ...upgradeTo(hop), check: await readHopCheck(hop as Hop) })
    : resumable.awaitHealthyCluster(holder);

/** @throws Fault `TimeIsUp` after the input's `until`; as chooseNextMember, checkHopConditions and refuseLateV2Clients */
export const chooseMember: Handler<'chooseMember'> = async (input) => {
  const early = findEarlyChoice(input, Date.now());
  const [check, stored] = await Promise.all([readHopCheck(input.hop), readItem('upgrade')]);
  const next = await chooseNextMember(input, { ...upgradeTo(input.hop), check }, early);
  if (stored !== null && input.hop.watchesV2Clients) await refuseLateV2Clients(stored, input.execution);
  const record = stored && (await withPauseAsEnd(stored, next.step === 'done' ? [] : [next.member]));
  if (next.step !== 'done' && record !== null && isLate(record, new Date().toISOString()))
    throw new Fault(
      'TimeIsUp',
      `the upgrade stopped before ${next.member}, because its time ended at ${record.until}`,
      { member: next.member },
    );
  // A state has one ResultPath, and the console shows the top level first. So the task returns the whole state.
  return withSummary({ ...input.stateInput, next }, summarizeStep(next, input.hop, environment('CLUSTER')));
};

/** Records that every member runs the hop's release. */
export const recordHop: Handler<'recordHop'> = async (input) => {
  const { execution, token, hop, reported } = input;
  await renewLease(input);
  const before = await readOwnRecord('upgrade', token);
  // An earlier attempt of this task has finished the hop.
  if (before.current === undefined) return { done: before.done.length };
  const at = new Date().toISOString();
  const record = withFinishedHop(before, hop, reported, at);
  await setRepairs(input, record);
  await writeOwnRecord(record);
  const what = `every member runs etcd ${hop.to}`;
  await audit(
    { event: 'version', at, who: execution, what, why: `${hop.kind} from ${hop.from}`, after: reported },
    `hop-${hop.to}`,
  );
  return { done: record.done.length };
};

/** Records the end of the upgrade and returns the report. */
export const finishUpgrade: Handler<'finishUpgrade'> = async (input) => {
  const { execution, token, abandoned } = input;
  await renewLease(input);
  if (abandoned && (await readItem('upgrade'))?.token !== token) return nothingBegun();
  const record = await readOwnRecord('upgrade', token);
  const groupWarnings = await restoreGroupAtEnd(input, abandoned);
  const endedAt = record.endedAt ?? new Date().toISOString();
  if (record.endedAt === undefined) {
    await writeOwnRecord({ ...record, endedAt });
    const what = `upgrade to ${record.to} ${abandoned ? 'abandoned' : 'ended'}`;
    await audit(
      { event: 'version', at: endedAt, who: execution, what, why: `upgrade from ${record.from}`, after: record.done },
      `upgraded-${token}`,
    );
  }
  const { from, to, beganAt, done } = record;
  const zones = record.strategy === 'replace' && !abandoned && warnOfZones(await readGroups());
  const report = { cluster: environment('CLUSTER'), from, to, beganAt, endedAt, abandoned, hops: done, ...zones };
  return summarized(withWarnings(report, [...warnOfMissingData(record.alarmsWithoutData), ...groupWarnings]));
};

/** Report for an execution that took the lock, but failed before it recorded an upgrade. */
function nothingBegun(): UpgradeReport {
  const at = new Date().toISOString();
  return summarized({
    cluster: environment('CLUSTER'),
    from: '',
    to: '',
    beganAt: at,
    endedAt: at,
    abandoned: true,
    hops: [],
  });
}

const summarized = (report: Omit<UpgradeReport, 'summary'>): UpgradeReport =>
  withSummary(report, summarizeResult(report));

/**
 * Returns the request that continues a redriven execution.
 * @throws Fault as requireResumable
 */
export const checkUpgradeRedrive: Handler<'checkUpgradeRedrive'> = async (input) => {
  await requireResumable(input);
  return buildRedrivenRequest(input, await readItem('upgrade'));
};
