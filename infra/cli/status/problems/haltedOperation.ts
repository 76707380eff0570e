/** Describes a halted operation, and finds its ways out. Pure. */

import { isOfHolder } from '#model/record/lockHolder.ts';
import type { LockRecord, RegionChangeRecord, UpgradeRecord } from '#model/record/record.ts';
import type { Heading } from '#model/reports/codes.ts';
import type { Problem } from '#model/reports/problems.ts';
import type { WayOut } from '#model/reports/wayOut.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import { describeHeldLock, describeNewStart, describeStep } from '../../../../tasks/advice/decide/haltSummary.ts';
import { nameAlarms } from '../../../../tasks/cluster/decide/alarmStates.ts';
import { listReports } from '../../../../tasks/cluster/decide/instanceFacts.ts';
import { isTakeBack } from '../../../../tasks/executions/decide/executionNames.ts';
import { canResumeByRedrive } from '../../../../tasks/executions/decide/redriveRules.ts';
import { listWaysOut } from '../../../../tasks/halts/decide/chooseWays.ts';
import { nameExecution, nameHolder } from '../../../../tasks/lock/decide/lockRules.ts';
import { findDirection } from '../../../../tasks/upgrade/decide/direction.ts';
import type { StatusFacts } from '../facts.ts';
import { findPatchInStatus, findReturnWays } from './crashingPatch.ts';
import { describeLossUnderClosedLock } from './lostUnderLock.ts';
import { listWaysAfterAbandonment } from './mixedReleases.ts';
import { listWaysWithoutHalt } from './waysWithoutHalt.ts';

/** @param facts with a lock whose holder has ended, or does not renew its lease */
export function describeHalt(facts: StatusFacts): Problem {
  const { text: finding, heading } = describeHolder(facts);
  const ways = findWaysOut(facts).map((way) =>
    way.isSameAsRedrive ? { ...way, isSameAsRedrive: canRedrive(facts) } : way,
  );
  const effects = [
    describeNewStart(ways),
    `Meanwhile, ${describeHeldLock(facts.lock ?? {})}`,
    describeLossUnderClosedLock(facts),
  ].filter((sentence) => sentence !== null);
  return { text: [finding, ...effects].join('. '), heading, ways };
}

/** Headings of operations that keep the lock when they fail. */
const haltedOperations: Readonly<Record<string, Heading>> = {
  MigrateToTls: 'tls-migration-halted',
  RotateCertificateAuthority: 'authority-rotation-halted',
  RecoverCluster: 'recovery-halted',
  AdoptCluster: 'adoption-halted',
};

function describeHolder(facts: StatusFacts): Problem {
  const { lock, holderEnded, upgrade, regionChange } = facts;
  const { holder = '', purpose = '', step } = lock ?? {};
  if (holderEnded && purpose === 'RollingUpgrade' && upgrade !== null && upgrade.endedAt === undefined)
    return { text: describeUpgrade(upgrade, facts), heading: 'upgrade-halted' };
  if (holderEnded && purpose === 'MultiregionMigration' && regionChange !== null && regionChange.endedAt === undefined)
    return { text: describeRegionChange(regionChange, facts, holder), heading: 'regions-halted' };
  const state = holderEnded ? 'has ended' : 'does not renew its lease, so it has ended or crashed';
  return {
    text: `${nameHolder({ holder, purpose })} holds the operation lock and ${state}${describeStep(step)}`,
    heading: haltedOperations[purpose] ?? 'lock-held',
  };
}

/** Counts instances instead of members, so that new instances may not have joined yet. */
function describeRegionChange(
  { home, second, from, to }: RegionChangeRecord,
  { group }: StatusFacts,
  holder: string,
): string {
  const [atHome, elsewhere] = [home, second].map(
    (region) => group.instances.filter(({ zone }) => regionOfZone(zone) === region).length,
  );
  const way = `from ${from.home} + ${from.second} to ${to.home} + ${to.second}`;
  return `the region change ${way} (${nameExecution(holder)}) has stopped with ${atHome} instances in ${home} and ${elsewhere} in ${second}, and still holds the lock`;
}

function describeUpgrade(upgrade: UpgradeRecord, facts: StatusFacts): string {
  const { holder = '', step, alarmHalt } = facts.lock ?? {};
  const failed = isTakeBack(holder) ? 'Maintenance has failed to roll back the patch: ' : '';
  const why = alarmHalt ? `, because ${nameAlarms(alarmHalt.alarms)} fired` : '';
  return `${failed}${describeStop(upgrade, holder)}${describeStep(step)} and still holds the lock${why}`;
}

function describeStop({ from, to, current }: UpgradeRecord, holder: string): string {
  if (current?.back) return `the rollback from ${current.to} to ${current.from} (${nameExecution(holder)}) has stopped`;
  const what = from === to ? `change to ${to}` : `${findDirection({ from, to })} from ${from} to ${to}`;
  const where = current === undefined ? 'between two hops' : `in the hop ${current.from} to ${current.to}`;
  return `the ${what} (${nameExecution(holder)}) has stopped ${where}`;
}

/** The way back from a crashing patch comes first. Another way with its machine would repeat its command. */
export function findWaysOut(facts: StatusFacts): readonly WayOut[] {
  const returns = findReturnWays(facts);
  return [...returns, ...listOtherWays(facts).filter((way) => returns.every(({ machine }) => machine !== way.machine))];
}

function listOtherWays(facts: StatusFacts): readonly WayOut[] {
  const { lock, holderEnded } = facts;
  if (lock?.holder !== undefined && holderEnded) return listWaysOfHalt(facts, lock);
  return [...listWayBackAfterStop(facts), ...listWaysWithoutHalt(facts), ...listWaysAfterAbandonment(facts)];
}

/** An upgrade can take minutes to notice that its release crashes, or hours in a pause. Its halt would advise this too. */
function listWayBackAfterStop(facts: StatusFacts): readonly WayOut[] {
  const { lock, upgrade } = facts;
  if (lock?.holder === undefined || upgrade === null || !isOfHolder(upgrade, lock)) return [];
  // The members crash on the release that the execution is already leaving.
  if (upgrade.current?.back || findPatchInStatus(facts)?.from === upgrade.to) return [];
  if (!listReports(facts).some(({ description }) => description?.phase === 'crashLooping')) return [];
  const [best] = listWaysOfHalt(facts, lock);
  return best?.kind === 'back' ? [{ ...best, remark: `First stop the execution ${lock.holder}` }] : [];
}

function listWaysOfHalt(facts: StatusFacts, lock: LockRecord): readonly WayOut[] {
  const { upgrade, regionChange, upgradeAlarms, adoption, trustedGenerations, halted } = facts;
  return listWaysOut({
    lock,
    upgrade,
    regionChange,
    reports: listReports(facts),
    returnsTo: findPatchInStatus(facts)?.from,
    silence: facts.silence,
    seen: facts,
    firing: upgradeAlarms?.firing ?? [],
    hasUnreadAlarms: upgradeAlarms?.unknown != null,
    adoption,
    trustedGenerations,
    ...halted,
  });
}

/** An execution that has paused has succeeded, and cannot be redriven. */
export function canRedrive({ lock, executions }: StatusFacts): boolean {
  const holder = lock?.holder ?? '';
  const hasFailed = executions.some(
    ({ machine, name, status }) => holder.endsWith(`${machine}:${name}`) && !['RUNNING', 'SUCCEEDED'].includes(status),
  );
  return hasFailed && canResumeByRedrive(holder);
}
