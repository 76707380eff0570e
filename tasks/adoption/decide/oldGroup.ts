/**
 * Decides when the old group is emptied. Left running, its instances can form an empty cluster after a reboot. But they
 * can also run other programs than etcd. Pure.
 */

import type { AdoptionRecord, AdoptSetting, LegacyNames, OldCluster } from '#model/record/adoption.ts';
import type { Wording } from '#model/reports/findings.ts';
import { ownProgram, toAmend, toRun } from '#model/reports/wayOut.ts';
import type { AdoptionPlan, AdoptionRequest } from '../tasks.ts';

export interface OldSettings {
  readonly adopt?: AdoptSetting | undefined;
  readonly legacyNames?: LegacyNames | undefined;
}

/**
 * Returns whether the confirmed execution empties the old group. Only a stack together with its DNS names shows that
 * the instances are those of the STUPS appliance, which runs nothing else.
 */
export function emptiesGroup(
  adoption: Pick<AdoptionRecord, 'old' | 'emptiesGroup'>,
  { emptyGroup }: Pick<AdoptionRequest, 'emptyGroup'>,
  { adopt, legacyNames }: OldSettings,
): boolean {
  if (adoption.old.group === undefined) return false;
  return emptyGroup ?? adoption.emptiesGroup ?? (adopt?.stack !== undefined && legacyNames !== undefined);
}

/** Returns why the request cannot be followed; null if it can. */
export function whyGroupCannotBeEmptied({ emptyGroup }: Pick<AdoptionRequest, 'emptyGroup'>, { adopt }: OldSettings) {
  const hasGroup = adopt?.stack !== undefined || adopt?.group !== undefined;
  return emptyGroup && !hasGroup ? 'emptyGroup is true, but the setting adopt names no stack or group' : null;
}

/** Returns what a plan says about the old group. */
export function describeGroupSteps({ group }: OldCluster, empties: boolean): readonly string[] {
  if (group === undefined) return [];
  return [
    empties
      ? `Once no old member is listed, set the size of ${group.name} to 0. This terminates its instances, with all programs on them.`
      : `Leave the instances of ${group.name} running.`,
  ];
}

/** Returns the field `ways` of a plan that leaves the old instances running. */
export function offerToEmpty({ group }: OldCluster, empties: boolean): Pick<AdoptionPlan, 'ways'> {
  if (group === undefined || empties) return {};
  return { ways: [toAmend(`terminate the instances of ${group.name} with the confirmation`, { emptyGroup: true })] };
}

/**
 * Returns the reasons why old instances may still be members.
 * @param listed members that no agent of this cluster has started; null if no member has returned a current list
 */
export function describeStillListed(
  listed: readonly { readonly id: string; readonly name: string }[] | null,
): Wording[] {
  if (listed === null)
    return [
      {
        text: 'no new member is healthy, so the member list is unknown',
        ways: [toRun('see why', ownProgram, 'status')],
      },
    ];
  return listed.map(({ id, name }) => ({
    text: `the old member ${name} is still in the member list`,
    ways: [toRun(`remove ${name} first`, 'etcdctl', 'member', 'remove', id)],
  }));
}
