/** Estimates the duration of an upgrade, in seconds. None of these times was measured on AWS. Pure. */

import { usualPropagationMs } from '#model/dns/propagation.ts';
import type { CheckedUpgrade, Hop, HopEstimate, UpgradePlan } from '../tasks.ts';
import { chooseJoinStart } from './admission.ts';
import { isByReplacement, needsBackup } from './hop.ts';

export interface DurationFacts extends Pick<CheckedUpgrade, 'strategy' | 'pauseBetweenMembersSeconds'> {
  readonly order: UpgradePlan['order'];
  /** Of the largest member. */
  readonly dataBytes: number;
  readonly recordTtlSeconds?: number | undefined;
  readonly hasLoadBalancer?: boolean | undefined;
}

/** Moving the leadership, changing the release and the health check (measured locally: 6 to 8). */
const restartSeconds = 7;
/** Installing the release, and the change of the cluster version. */
const otherSeconds = 10;
/** From the launch of an instance until its agent runs. */
const launchSeconds = 150;
/** Half of the time within which Route 53 generally has a change. */
const propagationSeconds = usualPropagationMs / 2_000;
/** A drain waits no longer for the TTL (agent/duties/dns/drain.ts). */
const longestTtlSeconds = 300;
/** Until the member's target in a load balancer is unused (docs/addresses.md#load-balancer). */
const targetSeconds = 130;
/** A start reads the database from a gp3 volume. A backup also compares the members, and packs the data. */
const mibPerSecond = { start: 100, join: 40, backup: 15 } as const;

export function estimateHops(hops: readonly Hop[], facts: DurationFacts): readonly HopEstimate[] {
  const { order, strategy, dataBytes, recordTtlSeconds = 10, hasLoadBalancer } = facts;
  const forData = (what: keyof typeof mibPerSecond) => Math.ceil(dataBytes / 1024 ** 2 / mibPerSecond[what]);
  const drain =
    propagationSeconds + Math.min(recordTtlSeconds, longestTtlSeconds) + (hasLoadBalancer ? targetSeconds : 0);
  // No other member can take the clients of the only one.
  const restart = (order.length > 1 ? drain : 0) + restartSeconds + forData('start');
  const replacement = launchSeconds + forData('join') + drain;

  return hops.map((hop, index) => {
    // A halted hop has members that are done.
    const members = order.filter(({ version }) => index > 0 || hop.kind === 'restart' || version !== hop.to);
    const replaces = isByReplacement(hop, strategy);
    const restarts = !replaces || chooseJoinStart(hop).version !== hop.to;
    return {
      backupSeconds: needsBackup(hop) ? forData('backup') : 0,
      memberSeconds: [
        ...(replaces ? members.map(() => replacement) : []),
        ...(restarts ? members.map(() => restart) : []),
      ],
      pauseSeconds: facts.pauseBetweenMembersSeconds,
      // One more replacement may be needed to balance the zones.
      otherSeconds: otherSeconds + (replaces && order.length > 1 ? replacement : 0),
    };
  });
}

export function sumSeconds(estimates: readonly HopEstimate[]): number {
  return estimates
    .flatMap(({ backupSeconds, memberSeconds, pauseSeconds, otherSeconds }) => [
      backupSeconds,
      ...memberSeconds.map((seconds) => seconds + pauseSeconds),
      otherSeconds,
    ])
    .reduce((sum, seconds) => sum + seconds, 0);
}
