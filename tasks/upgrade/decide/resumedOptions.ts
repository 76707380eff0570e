/** Compares the request of a resumption, a rollback or a new upgrade with the halted upgrade. Pure. */

import type { Wording } from '#model/reports/findings.ts';
import { toAmend } from '#model/reports/wayOut.ts';
import { describeStep } from '../../advice/decide/haltSummary.ts';
import type { CheckedUpgrade, Hop } from '../tasks.ts';
import type { UpgradeFacts } from './upgradeFacts.ts';

/** Returns why the plan contradicts the request; null if it does not. */
export function whyOptionIsRefused({ named = [], v2Keys }: CheckedUpgrade, hops: readonly Hop[]): Wording | null {
  if (!named.includes('v2Keys') || v2Keys !== 'keep' || !hops.some((hop) => hop.deletesV2Keys)) return null;
  return {
    text: 'the request keeps the v2 keys, but the halted upgrade deletes them. To keep those that are left, do not resume it',
    ways: [toAmend('resume it and delete them', {}, { omits: ['v2Keys'] })],
  };
}

/** Returns a warning for each option that does not apply. Scripts send such inputs, so they are not refused. */
export function warnOfOptions(
  { lock, upgrade }: Pick<UpgradeFacts, 'lock' | 'upgrade'>,
  request: CheckedUpgrade,
  hops: readonly Hop[],
): readonly Wording[] {
  if (request.action === 'upgrade' || upgrade === null) return [];
  const [first] = hops;
  if (first?.kind === 'rollBack') {
    if (request.strategy !== 'replace' || first.replaces) return [];
    return ['strategy is ignored: a rollback restarts each member in place'];
  }
  const warnings: Wording[] = [];
  const namesStrategy = request.strategy === 'replace' || request.named?.includes('strategy');
  if (namesStrategy && request.strategy !== upgrade.strategy)
    warnings.push(`strategy is ignored: the halted upgrade continues with "${upgrade.strategy}"`);
  // The lock of release 1.1 does not show the option, but its upgrade waits between two hops.
  const hasPaused = lock?.pausesBetweenHops || (upgrade.current === undefined && upgrade.done.length > 0);
  if (hasPaused && !request.pauseBetweenHops && hops.length > 1)
    warnings.push({
      text: `the upgrade will not pause again, and runs all ${hops.length} remaining hops`,
      ways: [toAmend('pause after the next hop', { pauseBetweenHops: true })],
    });
  return warnings;
}

/** Returns a warning for the dry run of a new upgrade that would take over the lock of a halted one. */
export function warnOfHalt(
  { lock, holderEnded, upgrade }: Pick<UpgradeFacts, 'lock' | 'holderEnded' | 'upgrade'>,
  { action, dryRun }: CheckedUpgrade,
): readonly string[] {
  if (!dryRun || action !== 'upgrade' || !holderEnded || upgrade === null || upgrade.endedAt !== undefined) return [];
  const halt = `the upgrade to etcd ${upgrade.to} has halted${describeStep(lock?.step)}`;
  return [`${halt}. This one takes over its lock, and continues from the releases that the members run now`];
}
