/**
 * Checks before each member that the conditions of the hop still hold. Pure.
 *
 * The other conditions of agent/model/versions/hops.ts are enforced where a member starts: its agent writes the v3 key,
 * refuses a release that the cluster version or `noWayBack` forbids, and joins with the release that the lock names.
 */

import { Fault } from '#model/reports/faults.ts';
import { joinFindings, type Wording } from '#model/reports/findings.ts';
import { summarizeNames } from '#model/reports/shortTexts.ts';
import { getHopFacts } from '#model/versions/hops.ts';
import { compareVersions, isOlderMinor, type Minor, parseMinor } from '#model/versions/versions.ts';
import { type MemberSurvey, toReports } from '../../cluster/decide/clusterFacts.ts';
import type { Hop } from '../tasks.ts';
import { whyMembersWouldBeRejected } from './falseRemovals.ts';
import { findLeastPatch, listRefusedGates } from './ladder.ts';
import { listUnprepared } from './unprepared.ts';
import { buildLadderFacts, type UpgradeFacts } from './upgradeFacts.ts';
import { mayTurnV2ApiOn } from './v2Api.ts';

/**
 * Returns the conditions of which it is unknown whether they hold.
 * @throws Fault `UpgradeNotPossible` or `V2ApiInUse` if one does not hold; `InstanceLost` if a member has new data
 */
export function checkHopConditions(facts: UpgradeFacts, hop: Hop): readonly string[] {
  const versions = facts.surveys.flatMap(({ survey }) => survey?.description.etcd.version ?? []);
  if (hop.v2Api && !mayTurnV2ApiOn(versions))
    throw refuse(['the v2 API cannot be turned on while a member runs etcd 3.6']);
  refuseNewV2Keys(facts, hop);
  const into = parseMinor(hop.to);
  // The conditions concern a cluster with both minors, which ends with the last member.
  if (hop.kind !== 'minor' || into === null || !versions.some((version) => isOlderMinor(version, hop.to))) return [];
  const broken = listBrokenConditions(facts, hop, into);
  if (broken.length > 0) throw refuse(broken);
  // A member that the hop has prepared has a low snapshot count. A new plan prepares the others.
  const [rejoined] = listUnprepared(facts, hop).filter(({ member }) => findSurvey(facts, member)?.snapshotCount === 0);
  if (rejoined !== undefined)
    throw new Fault(
      'InstanceLost',
      `${rejoined.member} has joined again, and lacks the raft snapshot for etcd ${into}`,
      { member: rejoined.member },
    );
  return listUnknownConditions(facts, into);
}

const findSurvey = ({ surveys }: UpgradeFacts, member: string): MemberSurvey['survey'] | undefined =>
  surveys.find(({ instanceId }) => instanceId === member)?.survey;

function refuse(reasons: readonly Wording[]): Fault {
  return new Fault('UpgradeNotPossible', joinFindings(reasons, 'the upgrade stopped before the next member: '));
}

/** A client can write a key between the plan of a hop and the minute in which the hop watches the API. */
function refuseNewV2Keys({ surveys, upgrade }: UpgradeFacts, { deletesV2Keys }: Hop): void {
  const keys = surveys.find(({ survey }) => survey?.v2Keys?.length)?.survey?.v2Keys;
  if (keys == null || deletesV2Keys || upgrade?.current?.v2Counts === undefined) return;
  throw new Fault(
    'V2ApiInUse',
    `a client has written ${summarizeNames(keys)} through the v2 API since the hop was planned`,
  );
}

function listBrokenConditions(facts: UpgradeFacts, hop: Hop, into: Minor): readonly Wording[] {
  const ladder = buildLadderFacts(facts, { action: 'resume', v2Keys: 'keep' });
  const { v2ApiOff } = getHopFacts(into);
  const serving = facts.surveys.filter(({ survey }) => survey?.v2Api).map(({ instanceId }) => instanceId);
  const least = findLeastPatch(ladder, into);
  // Once a member runs the new minor, the hop itself is the fastest way to end the risk.
  const lacksPatch =
    least !== null &&
    ladder.versions.every((version) => isOlderMinor(version, hop.to)) &&
    ladder.versions.some((version) => compareVersions(version, least.value) < 0);
  return [
    ...listRefusedGates(ladder, into),
    ...(v2ApiOff && serving.length > 0
      ? [`the v2 API is on at ${serving.join(', ')}, but ${v2ApiOff.reason}. A resumed upgrade turns it off first`]
      : []),
    ...(lacksPatch
      ? [`a member runs a release before ${least.value}, but ${least.reason}. A resumed upgrade installs a patch first`]
      : []),
    ...[whyMembersWouldBeRejected(facts, [hop]) ?? []].flat(),
  ];
}

function listUnknownConditions({ surveys }: UpgradeFacts, into: Minor): readonly string[] {
  const { authOff, leastPatchWithAuth } = getHopFacts(into);
  // A sole member that is not healthy cannot tell, and its step may repair it.
  const serves = toReports(surveys).some(({ description }) => description?.health.verdict === 'healthy');
  const isUnknown = serves && surveys.every(({ survey }) => survey?.authEnabled == null);
  return (authOff ?? leastPatchWithAuth) && isUnknown
    ? ['no member has answered whether etcd authentication is enabled, which this hop does not allow']
    : [];
}
