/** Lists the ways out of a halt. Its cause, `status`, the commands, the refusals and the page only format them. Pure. */

import { isUnfinished } from '../../regions/decide/regionChange.ts';
import { listRevivingWays, listWaysOfUpgrade } from '../../upgrade/decide/waysOfUpgrade.ts';
import { isMajorityLost } from './lostQuorum.ts';
import { listVoters } from './memberReports.ts';
import { type HaltFacts, hasComputedWays, type WayOut } from './wayOut.ts';

/** Returns the best way first. Empty for an operation that continues when it is started again with its input. */
export function listWaysOut(facts: HaltFacts): readonly WayOut[] {
  const { purpose } = facts.lock;
  if (!hasComputedWays(purpose)) return [];
  if (hasLostQuorum(facts)) return [...listRevivingWays(facts), recovery];
  if (purpose === 'RollingUpgrade') return listWaysOfUpgrade(facts);
  return purpose === 'MultiregionMigration' ? listWaysOfRegionChange(facts) : [];
}

const recovery: WayOut = {
  kind: 'recover',
  machine: 'RecoverCluster',
  input: { dryRun: true },
  goal: 'plan a recovery of the quorum, unless the missing members can start again',
};

/** An election is no lost quorum, and nothing is known if no agent answers. */
function hasLostQuorum({ lock: { instances = [] }, reports }: HaltFacts): boolean {
  const absent = instances.filter((id) => reports.every(({ instanceId }) => instanceId !== id));
  // Without a quorum, the list of voters can be missing. A sole member is restarted by any step.
  const crashing = reports
    .filter(({ description }) => description?.phase === 'crashLooping' && instances.length > 1)
    .map(({ instanceId }) => instanceId);
  // Once a member answers that it cannot serve, every voter counts as lost unless it runs.
  return isMajorityLost(reports, [...absent, ...crashing, ...listVoters(reports)], instances);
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
  const { from, execution } = regionChange;
  return [
    {
      kind: 'resume',
      machine,
      input: { action: 'resume' },
      goal: 'continue',
      isSameAsRedrive: execution === lock.holder,
    },
    { kind: 'back', machine, input: { action: 'rollBack' }, goal: `return to ${from.home} + ${from.second} members` },
    abandon,
  ];
}
