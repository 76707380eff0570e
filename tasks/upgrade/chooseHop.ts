import type { LockRecord, UpgradeRecord } from '#model/record/record.ts';
import { Fault } from '#model/reports/faults.ts';
import { joinFindings, type Wording } from '#model/reports/findings.ts';
import { environment } from '../aws/environment.ts';
import { type ClusterFacts, type MemberSurvey, toReports } from '../cluster/decide/clusterFacts.ts';
import { whyMembersAreMissing } from '../cluster/decide/fullStrength.ts';
import { readPlannedGroups } from '../cluster/lostInstances.ts';
import { retryBetweenMembers } from '../cluster/queryAgents.ts';
import { readFacts } from '../cluster/readFacts.ts';
import { renewLease } from '../lock/lease.ts';
import { readOwnRecord, writeOwnRecord } from '../lock/operationRecord.ts';
import type { Handler } from '../operations.ts';
import { hopName, plainHop } from './decide/hop.ts';
import { listRevivedBy } from './decide/revival.ts';
import { summarizeHop } from './decide/summaries.ts';
import { listUnprepared } from './decide/unprepared.ts';
import { v2Problems } from './decide/upgradeFacts.ts';
import { chooseBackupMembers, findV2Member, planUpgrade } from './decide/upgradePlan.ts';
import { withHop } from './decide/upgradeRecord.ts';
import { setRepairs } from './membership.ts';
import { addObtainableReleases } from './obtainableReleases.ts';
import type { CheckedUpgrade, NextHop, UpgradeTasks } from './tasks.ts';

const none = plainHop('patch', '', '');

/**
 * Chooses the next hop from the releases that the members run, and records it.
 * @throws Fault `UpgradeNotPossible`, `InstanceLost` or `MemberNotHealthy`
 */
export const handler: Handler<'chooseHop'> = async (input) => {
  const { token, request } = input;
  const lock = await renewLease(input);
  const record = await readOwnRecord('upgrade', token);
  const isBack = request.action === 'rollBack' && record.current === undefined;
  // The first plan has chosen the release. A target such as `latest` can mean another one by now.
  const resolved = { ...request, to: record.to, action: isBack ? 'resume' : request.action, named: [] };
  const facts = await readFactsForHop(input, resolved, lock, record);
  const withReleases = await addObtainableReleases(facts, resolved);
  const planned = planUpgrade(withReleases, resolved, environment('CLUSTER'));
  if (planned.verdict === 'refused') throw new Fault('UpgradeNotPossible', joinFindings(planned.reasons));
  const { hops, order } = planned.plan;
  const [hop] = hops;
  // Only a revival begins with silent instances. The steps after it wait for them, or for their successors.
  const members = order.filter(({ version }) => version !== '').map(({ member }) => member);
  const { strategy } = record;
  const done = record.done.length;
  const summarized = (next: Omit<NextHop, 'summary'>): NextHop => summarizeHop(next, request);
  if (hop === undefined)
    return summarized({
      step: 'done',
      hop: none,
      name: '',
      strategy,
      done,
      remaining: 0,
      members,
      v2Member: '',
      backups: [],
      unprepared: [],
    });
  const upgrade = withHop(record, hop);
  await writeOwnRecord(upgrade);
  await setRepairs(input, upgrade);
  const unprepared = listUnprepared({ ...withReleases, upgrade }, hop);
  const v2Member = findV2Member(facts);
  const backups = chooseBackupMembers(facts, hop);
  const name = hopName(hop, done + 1, done + hops.length);
  return summarized({
    step: 'hop',
    hop,
    name,
    strategy,
    done,
    remaining: hops.length,
    members,
    v2Member,
    backups,
    unprepared,
  });
};

/** Returns the facts once every member reports its release, or at once if the hop revives members. */
async function readFactsForHop(
  input: UpgradeTasks['chooseHop']['input'],
  resolved: CheckedUpgrade,
  lock: LockRecord,
  record: UpgradeRecord,
): Promise<ClusterFacts> {
  const { facts, problems } = await retryBetweenMembers(async (timeoutMs) => {
    await readPlannedGroups(input);
    const current = await readFacts(input.execution, timeoutMs);
    const revives = listRevivedBy(resolved, current).length > 0;
    if (lock.allowsRepairs && !revives) requireAllMembers(current, input.request);
    const passing = revives ? [] : listUnknowns(current, record);
    return { answer: { facts: current, problems: passing }, passing };
  });
  if (problems.length === 0) return facts;
  throw new Fault('MemberNotHealthy', joinFindings(problems, 'the upgrade stopped before the next hop: '));
}

function listUnknowns(facts: ClusterFacts, { current }: UpgradeRecord): readonly Wording[] {
  const silent = listSilentMembers(facts);
  if (silent.length > 0)
    return silent.map(({ instanceId: member, problem }) => ({
      text: `${member} does not report its etcd release (${problem})`,
      member,
    }));
  // If the v2 keys are unknown, the next release could make them inaccessible to clients. A rollback keeps them
  // accessible, and may be the cure for a member that cannot list them.
  return current?.back ? [] : v2Problems(facts);
}

/** A rollback waits for no instance that the group has not launched, since it may be urgent. */
function requireAllMembers({ groups, surveys }: ClusterFacts, { action }: CheckedUpgrade): void {
  const desired = groups.reduce((sum, { desiredCapacity }) => sum + desiredCapacity, 0);
  const missing = whyMembersAreMissing(groups, toReports(surveys), action === 'rollBack' ? surveys.length : desired);
  if (missing !== null) throw new Fault('InstanceLost', missing);
}

/** Returns the members that do not report their etcd release. */
function listSilentMembers({ surveys }: ClusterFacts): readonly MemberSurvey[] {
  return surveys.filter(({ survey }) => survey?.description.etcd.version == null);
}
