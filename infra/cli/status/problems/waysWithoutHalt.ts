/** The ways out while no operation has halted: back to a quorum, or on without a region. Pure. */

import { isDormant } from '#model/record/dormant.ts';
import type { WayOut } from '#model/reports/wayOut.ts';
import { buildWait } from '../../../../tasks/advice/decide/wayOut.ts';
import {
  buildWaitForQuorum,
  isWithoutOwnQuorum,
  listServiceChecks,
  listWaysFromSwitchOff,
  listWaysFromUncheckedData,
  listWaysToRecovery,
} from '../../../../tasks/advice/decide/waysToQuorum.ts';
import { buildWaitForGroups, listWaysOfSilence } from '../../../../tasks/advice/decide/waysWithoutRegion.ts';
import { assessCluster, isSwitchedOff } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import { adviseToStop } from '../../../../tasks/lock/decide/lockRules.ts';
import { isUnread, type StatusFacts } from '../facts.ts';
import { listCompletions } from './lostRegions.ts';

/** Returns at least one way for a cluster that should serve, and is not seen to. */
export function listWaysWithoutHalt(facts: StatusFacts): readonly WayOut[] {
  const { lock } = facts;
  const isOffUnderLock = lock?.holder !== undefined && isSwitchedOff(facts);
  const ways = isOffUnderLock ? listWaysFromSwitchOff(facts) : listWaysWithFreeLock(facts);
  if (lock?.holder === undefined || ways.length === 0) return ways;
  const remark = adviseToStop(lock);
  const { judgeRecovery, voters } = assessCluster(facts);
  // An operation restarts a sole member itself.
  const isRestart = voters.length === 1 && judgeRecovery() !== 'required';
  const possible = ways.flatMap((way) => {
    if (way.kind === 'wait') return way;
    return way.kind === 'recover' && remark !== null && !isRestart ? { ...way, remark } : [];
  });
  return possible.length > 0 ? possible : [buildWait(`wait for ${lock.purpose}, and check again`)];
}

function listWaysWithFreeLock(facts: StatusFacts): readonly WayOut[] {
  const { silent, silence } = facts;
  if (silence !== undefined) return listWaysOfSilence(facts, silence);
  if (assessCluster(facts).serves === 'yes') return listCompletions(facts);
  // Every operation needs the table, and each group that it does not give up.
  if (isUnread(facts, 'DynamoDB')) return [buildWait('wait for DynamoDB, and check again')];
  if (silent.length > 0) return [buildWaitForGroups(silent)];
  if (isDormant(facts.dormant)) return listWaysFromUncheckedData(facts);
  // The problems of such a cluster say how it starts, or why it must not.
  if (facts.bootstrap?.createdAt === undefined || isWithoutOwnQuorum(facts)) return [];
  const toRecovery = listWaysToRecovery(facts);
  return toRecovery.length > 0 ? toRecovery : [buildWaitForQuorum(facts), ...listServiceChecks(facts)];
}
