/** Reads what an operation does or has done, so that neither a deployment nor its rollback undoes that. */

import { isGivenUp } from '#model/record/givenUp.ts';
import { isLapsedDrill } from '#model/rules/lockRules.ts';
import { isListedAsRunning } from '../aws/executions.ts';
import { findGroup } from '../aws/group.ts';
import { find, readItem } from '../aws/record.ts';
import { homeRegion } from '../aws/regions.ts';
import { parseFarProperties } from './decide/farPreflights.ts';
import {
  findFinalMembers,
  type GroupInUse,
  type Operation,
  whyMembersConflict,
  whyRegionsConflict,
} from './decide/operationConflicts.ts';
import type { CustomResourceEvent } from './respond.ts';

/** Of the preflight. */
type Properties = CustomResourceEvent['ResourceProperties'];

/** Returns null while the lock is free. */
export async function readOperation(): Promise<Operation | null> {
  const lock = await find('lock');
  if (lock?.holder === undefined || isLapsedDrill(lock, Date.now())) return null;
  const { holder, purpose = 'an operation' } = lock;
  const [rotation, regionChange] = await Promise.all([readItem('rotation'), readItem('regions')]);
  return {
    holder,
    purpose,
    finalMembers: findFinalMembers(purpose, { homeRegion: homeRegion(), rotation, regionChange }),
  };
}

/** A deployment of the home region makes no call to such a region. */
export const isRegionGivenUp = async (region: string): Promise<boolean> => isGivenUp(await find('given-up'), region);

/** A region without a group has no members. */
export async function readGroupInUse(region: string): Promise<GroupInUse> {
  // The group is read first, because an operation writes its record before it changes the capacity.
  const live = (await findGroup(region))?.desiredCapacity ?? 0;
  const operation = await readOperation();
  return { region, live, members: operation?.finalMembers[region] ?? live, operation };
}

/**
 * Returns null for each check that has passed. The home region also judges the far regions, whose own refusals would
 * come after the home region's update.
 */
export async function listOperationConflicts(
  region: string,
  event: CustomResourceEvent,
): Promise<readonly (string | null)[]> {
  const { OldResourceProperties: old = {}, ResourceProperties: wanted } = event;
  const oldFar = parseFarProperties(old);
  const conflicts = [await whyMembersMustStay(region, old, wanted)];
  for (const [far, properties] of parseFarProperties(wanted))
    if (!(await isRegionGivenUp(far))) conflicts.push(await whyMembersMustStay(far, oldFar.get(far) ?? {}, properties));
  return [...conflicts, await whyRegionsMustStay(old, wanted)];
}

async function whyMembersMustStay(region: string, old: Properties, wanted: Properties): Promise<string | null> {
  if (old.Members === wanted.Members) return null;
  return whyMembersConflict(await readGroupInUse(region), Number(wanted.Members));
}

async function whyRegionsMustStay(old: Properties, wanted: Properties): Promise<string | null> {
  if (old.Regions === undefined || old.Regions === wanted.Regions) return null;
  const operation = await readOperation();
  return operation && whyRegionsConflict(operation, await isListedAsRunning(operation.holder));
}
