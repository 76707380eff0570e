/** Derives heartbeat interval and election timeout from measured round trips. Pure. */
import { canShorten, chooseTiming, type RaftTiming, worstRoundTripMs } from '#model/process/timing.ts';
import type { MeasuredRoundTrips } from '../../../agent/protocol.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';
import type { Timing } from '../tasks.ts';

export type JudgedTiming =
  | { readonly verdict: 'measured'; readonly timing: RaftTiming; readonly roundTripMs: number }
  /** One sentence for each problem. */
  | { readonly verdict: 'unfit'; readonly problems: readonly string[] };

/** @param knownMs the round trip if `measured` is empty. A single region has none, and gets etcd's default timing */
export function judgeRoundTrips(measured: readonly MeasuredRoundTrips[], mostMs: number, knownMs = 0): JudgedTiming {
  const unreached = measured.flatMap(({ member, roundTrips }) =>
    roundTrips.filter(({ ms }) => ms === null).map(({ address }) => `${member} cannot reach ${address}`),
  );
  if (unreached.length > 0) {
    const look =
      'check that the peering connection, the routes and the security groups of both regions allow ports 2379 and 2380';
    return { verdict: 'unfit', problems: [...unreached, look] };
  }
  const worst = worstRoundTripMs(measured.flatMap(({ roundTrips }) => roundTrips.map(({ ms }) => ms))) || knownMs;
  if (worst > mostMs)
    return {
      verdict: 'unfit',
      problems: [
        `a round trip between the regions takes ${worst} ms, but maxRoundTripMs is ${mostMs}: choose a nearer region, or raise that limit`,
      ],
    };
  return { verdict: 'measured', timing: chooseTiming(worst), roundTripMs: worst };
}

/**
 * Returns the wanted timing, or the current one if that has a longer election timeout and an etcd does not allow a
 * shorter one.
 */
export function withoutShortening(
  wanted: RaftTiming,
  current: RaftTiming | null,
  reports: readonly MemberReport[],
): RaftTiming {
  if (current === null || current.electionTimeoutMs <= wanted.electionTimeoutMs) return wanted;
  const allow = reports.every(({ description }) => canShorten(description?.etcd.version ?? '0.0.0'));
  if (allow) return wanted;
  const { heartbeatIntervalMs, electionTimeoutMs } = current;
  return { heartbeatIntervalMs, electionTimeoutMs };
}

/**
 * Returns the timeout for one member, which may be the last to restart.
 * @param eachMs timeout for a single restart
 */
export function restartsTimeoutMs({ members }: Pick<Timing, 'members'>, eachMs: number): number {
  return Math.max(1, members.length) * eachMs;
}
