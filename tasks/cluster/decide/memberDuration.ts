/** Estimates how long the steps of one member take on AWS. None of these times was measured there. Pure. */
import { usualPropagationMs } from '#model/dns/propagation.ts';

export interface MemberDurationFacts {
  /** Of the largest member. */
  readonly dataBytes: number;
  readonly recordTtlSeconds?: number | undefined;
  readonly hasLoadBalancer?: boolean | undefined;
}

/** A restart includes its drain. */
export type MemberSeconds = Readonly<Record<'drain' | 'restart' | 'launch' | 'join' | 'backup', number>>;

/** Moving the leadership, changing the release and the health check (measured locally: 6 to 8). */
const restartSeconds = 7;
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

export function estimateMemberSeconds(facts: MemberDurationFacts, members: number): MemberSeconds {
  const { dataBytes, recordTtlSeconds = 10, hasLoadBalancer } = facts;
  const forData = (what: keyof typeof mibPerSecond) => Math.ceil(dataBytes / 1024 ** 2 / mibPerSecond[what]);
  const drain =
    propagationSeconds + Math.min(recordTtlSeconds, longestTtlSeconds) + (hasLoadBalancer ? targetSeconds : 0);
  // No other member can take the clients of the only one.
  const restart = (members > 1 ? drain : 0) + restartSeconds + forData('start');
  return { drain, restart, launch: launchSeconds, join: forData('join'), backup: forData('backup') };
}
