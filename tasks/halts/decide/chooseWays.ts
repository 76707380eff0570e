/** Lists the ways out of a halt. Its cause, `status`, the commands, the refusals and the page only format them. Pure. */

import type { WayOut } from '#model/reports/wayOut.ts';
import { listWaysOfAdoption } from '../../adoption/decide/waysOfAdoption.ts';
import {
  buildAbandonment,
  buildUnlock,
  type HaltFacts,
  type HaltingMachine,
  isUnlock,
  type Silence,
} from '../../advice/decide/wayOut.ts';
import { listWaysFromSwitchOff, listWaysToRecovery } from '../../advice/decide/waysToQuorum.ts';
import {
  buildWaitForGroups,
  buildWaitForRegions,
  isRecoveryRefused,
  listRegionChecks,
  listWaysWithoutWaiting,
} from '../../advice/decide/waysWithoutRegion.ts';
import { assessCluster, isSwitchedOff, type SeenCluster, toSeenCluster } from '../../cluster/decide/clusterPicture.ts';
import { listWaysOfRecovery, planRecoveryAgain } from '../../recovery/decide/waysOfRecovery.ts';
import { isUnfinished } from '../../regions/decide/regionChange.ts';
import { placeMembers } from '../../regions/decide/regionLayout.ts';
import { describePlaces } from '../../regions/decide/summaries.ts';
import { listWaysOfRotation } from '../../rotation/decide/waysOfRotation.ts';
import { listWaysOfAuthorityRotation, listWaysOfTlsMigration } from '../../tls/decide/waysOfTls.ts';
import { listRevivingWays, listWaysOfUpgrade } from '../../upgrade/decide/waysOfUpgrade.ts';

type ListWays = (facts: HaltFacts) => readonly WayOut[];

const waysByMachine: Readonly<Record<string, ListWays>> = {
  AdoptCluster: listWaysOfAdoption,
  MigrateToTls: listWaysOfTlsMigration,
  MultiregionMigration: listWaysOfRegionChange,
  RecoverCluster: listWaysOfRecovery,
  RollingUpgrade: listWaysOfUpgrade,
  RotateCertificateAuthority: listWaysOfAuthorityRotation,
  RotateInstances: listWaysOfRotation,
} satisfies Record<HaltingMachine, ListWays>;

/** Returns at least one way, the best first. */
export function listWaysOut(facts: HaltFacts): readonly WayOut[] {
  const { lock, adoption, silence } = facts;
  const seen = { ...(facts.seen ?? toSeenCluster(facts.reports)), lock, adoption };
  const ways =
    silence === undefined
      ? listWaysOfHolder(facts, seen)
      : [...listWaysWithoutRegion(facts, seen, silence), ...listRegionChecks(seen, silence.regions)];
  return withUnlockForReturn(ways, facts);
}

/** The return from a crashing patch keeps every write, but cannot take over the lock of another operation. */
function withUnlockForReturn(ways: readonly WayOut[], { lock, returnsTo }: HaltFacts): readonly WayOut[] {
  if (returnsTo === undefined || lock.purpose === 'RollingUpgrade' || lock.purpose === 'RecoverCluster') return ways;
  const unlock = buildUnlock(`let the crashing members return to etcd ${returnsTo} afterwards`);
  return [unlock, ...ways.filter((way) => !isUnlock(way))];
}

function listWaysOfHolder(facts: HaltFacts, seen: SeenCluster): readonly WayOut[] {
  const { purpose = '' } = facts.lock;
  const own = waysByMachine[purpose]?.(facts) ?? [buildUnlock('release the lock')];
  // Only `facts.seen` has the capacity. A recovery stores data itself, so that alone is no sign of a switch-off.
  const mayBeOff = facts.seen !== undefined && (purpose !== 'RecoverCluster' || isSwitchedOff(seen));
  const fromSwitchOff = mayBeOff ? listWaysFromSwitchOff(seen, own.slice(0, 1)) : [];
  if (fromSwitchOff.length > 0) return fromSwitchOff;
  const { judgeRecovery, voters } = assessCluster(seen);
  // A recovery cannot stop the voters that it does not reach, and would leave two clusters.
  const safe = judgeRecovery() === 'unsafe' ? own.filter(({ kind }) => kind !== 'recover') : own;
  // A recovery needs each group too.
  if (seen.silent.length > 0)
    return [
      buildWaitForGroups(seen.silent),
      ...safe.filter(({ kind }) => kind !== 'recover' || purpose === 'RecoverCluster'),
    ];
  const toRecovery = listWaysToRecovery(seen);
  // A recovery stops the members itself.
  if (purpose === 'RecoverCluster' || toRecovery.length === 0) return safe;
  // Any step restarts a sole member.
  const canContinue = voters.length === 1 && voters[0]?.state === 'down';
  return [...(canContinue ? own.filter(({ kind }) => kind !== 'recover') : listRevivingWays(facts)), ...toRecovery];
}

/** No operation can continue or go back while a region is silent, except for a recovery that gives it up. */
function listWaysWithoutRegion(facts: HaltFacts, seen: SeenCluster, silence: Silence): readonly WayOut[] {
  const { purpose = '' } = facts.lock;
  const [giveUpRegion, ...alsoSilent] = silence.regions;
  const wait = { ...buildWaitForRegions(silence.regions), remark: 'The operation can then continue' };
  if (purpose === 'RecoverCluster') {
    const ways = listWaysOfRecovery(facts).flatMap((way) => {
      if (isUnlock(way)) return way;
      if (isRecoveryRefused(seen, silence) || alsoSilent.length > 0) return [];
      // Only the plan reads the audit trail, which can show a quorum there.
      const planned = planRecoveryAgain({ ...way.input, giveUpRegion });
      return { ...planned, goal: `give up ${giveUpRegion}, and ${planned.goal}` };
    });
    return [wait, ...ways];
  }
  const [way] = listWaysWithoutWaiting(seen, silence);
  // A recovery takes the lock over.
  if (way?.kind === 'recover') return [wait, way];
  const goal = way === undefined ? 'release the lock' : `release the lock, so that you can give up ${giveUpRegion}`;
  const hasAbandonment = purpose in waysByMachine && purpose !== 'RotateInstances';
  return [wait, hasAbandonment ? { ...buildAbandonment(purpose as HaltingMachine), goal } : buildUnlock(goal)];
}

function listWaysOfRegionChange({ lock, regionChange }: HaltFacts): readonly WayOut[] {
  const machine = 'MultiregionMigration';
  const abandon: WayOut = {
    kind: 'abandon',
    machine,
    input: { action: 'abandon' },
    goal: 'leave the members where they are and release the lock',
  };
  if (!isUnfinished(regionChange)) return [abandon];
  const { from, execution, givesUp } = regionChange;
  const back: WayOut = {
    kind: 'back',
    machine,
    input: { action: 'rollBack' },
    goal: `return to ${describePlaces(placeMembers(from, regionChange))}`,
  };
  return [
    {
      kind: 'resume',
      machine,
      input: { action: 'resume' },
      goal: 'continue',
      isSameAsRedrive: execution === lock.holder,
    },
    ...(givesUp ? [] : [back]),
    abandon,
  ];
}
