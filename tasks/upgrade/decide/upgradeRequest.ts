/** The input of RollingUpgrade. Pure. */

import { longestBakeSeconds } from '#model/record/alarmGate.ts';
import type { UpgradeRecord } from '#model/record/record.ts';
import {
  dryRun,
  field,
  InputFault,
  machineInput,
  pauseBetweenMembersSeconds,
  refuseWith,
} from '../../input/machineInput.ts';
import { boolean, choice } from '../../input/readers.ts';
import { duration, timeLimit } from '../../input/timeReaders.ts';
import { wantedVersion } from '../../input/versionReaders.ts';
import type { RedriveInput } from '../../sharedTasks.ts';
import type { CheckedUpgrade } from '../tasks.ts';

/** A halted upgrade has its own values for these. */
const recordedFields: readonly string[] = ['strategy', 'pauseBetweenMembersSeconds', 'v2Keys'];

export const upgradeInput = machineInput({
  example: { to: 'latest', dryRun: true },
  fields: (nowMs) => ({
    to: field(wantedVersion, 'The target. Required for `upgrade`. Only `X.Y.Z` can be a downgrade.'),
    action: field(
      choice(['upgrade', 'resume', 'rollBack', 'abandon']),
      'Only a halted upgrade can be resumed, rolled back or abandoned.',
      'upgrade',
    ),
    strategy: field(choice(['inPlace', 'replace']), 'Changes the binary, or replaces each instance.', 'inPlace'),
    dryRun,
    pauseBetweenMembersSeconds,
    pauseBetweenHops: field(
      boolean,
      'Pauses after each hop, until `resume`. A `resume` without it runs all remaining hops.',
      false,
    ),
    bakeTimeSeconds: field(
      duration(0, longestBakeSeconds),
      'How long it watches `upgradeAlarms` after each member. Default: the setting',
    ),
    ignoreAlarms: field(boolean, 'This execution does not read `upgradeAlarms`. Default: false'),
    until: field(timeLimit(nowMs), 'After this time, it upgrades no further member, and halts. Default: no limit'),
    v2Keys: field(choice(['keep', 'delete']), '`keep` refuses 3.6 while there are v2 keys.', 'keep'),
    v2Api: field(boolean, 'Turns the v2 API on, or keeps it on, for a target up to 3.5. Default: false'),
    ignoreV2Clients: field(boolean, 'This execution turns the v2 API off even if clients use it. Default: false'),
  }),
  checked({ to, ...given }, typed): CheckedUpgrade {
    if (given.action !== 'upgrade') refuseWith('anything but a new upgrade', { until: given.until });
    if (given.action !== 'upgrade') refuseWith(`the action "${given.action}", which uses the recorded release`, { to });
    else if (to === undefined) throw new InputFault('to', 'is missing; set it to the target release');
    const { action, bakeTimeSeconds } = given;
    if (given.ignoreAlarms) refuseWith((nameField) => nameField('ignoreAlarms'), { bakeTimeSeconds });
    if (action === 'rollBack' || action === 'abandon') {
      refuseWith(`the action "${action}", which no alarm halts`, { bakeTimeSeconds });
      refuseWith(`the action "${action}"`, { v2Api: given.v2Api });
    }
    const named = Object.keys(typed).filter((name) => given.action !== 'upgrade' && recordedFields.includes(name));
    return { ...given, to: to ?? '', ...(named.length > 0 && { named }) };
  },
});

/** Returns a request to resume with the pause of the halted upgrade, unless it names another. */
export function withRecordedPause(request: CheckedUpgrade, record: UpgradeRecord | null): CheckedUpgrade {
  if (request.named?.includes('pauseBetweenMembersSeconds')) return request;
  return { ...request, pauseBetweenMembersSeconds: record?.pauseBetweenMembersSeconds ?? 0 };
}

/**
 * Returns what an operator would request in place of a redrive. As with `resume`, the time limit ends, the consent to
 * delete v2 keys counts only if the upgrade has recorded it, and the clients of the v2 API are watched again.
 */
export function buildRedrivenRequest(
  { execution, request, isAfterLoss }: Omit<RedriveInput<CheckedUpgrade>, 'input'>,
  record: UpgradeRecord | null,
): CheckedUpgrade {
  // The first plan has checked the named fields.
  const { named: _, ...checked } = request;
  const again: CheckedUpgrade = isAfterLoss
    ? checked
    : { ...checked, until: undefined, v2Keys: 'keep', ignoreV2Clients: undefined };
  if (record?.execution !== execution || request.action === 'abandon') return again;
  if (request.action === 'rollBack' && record.current !== undefined) return again;
  // The record has the target and the strategy.
  return { ...again, action: 'resume', to: '', strategy: 'inPlace' };
}
