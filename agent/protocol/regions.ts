/** The commands for members in two regions, their inputs and results. */

import * as v from 'valibot';
import { longestElectionMs, type RaftTiming } from '#model/process/timing.ts';
import { type Declarations, type FieldsOf, returns, timeoutMs, whole } from './declaration.ts';

const ipv4 = v.pipe(v.string('text'), v.ipv4('an IPv4 address'));
const timing = v.strictObject<FieldsOf<RaftTiming>>({
  heartbeatIntervalMs: whole(10, 10_000),
  electionTimeoutMs: whole(50, longestElectionMs),
});

export const regionCommands = {
  /** Measures the round-trip time to other instances, whether or not their etcd runs. */
  measureRoundTrips: {
    input: {
      /** Private IPv4 addresses. */
      addresses: v.pipe(
        v.array(ipv4, 'a list of IPv4 addresses'),
        v.maxLength(15, 'at most 15 addresses'),
        v.readonly(),
      ),
      /** Milliseconds for each attempt. A silent address is retried for thirty times as long. */
      timeoutMs: whole(1, 60_000),
    },
    result: returns<MeasuredRoundTrips>(),
    onlyReads: true,
  },
  /** Waits until this member's etcd runs with a timing and is healthy. Its agent restarts it. */
  awaitTiming: {
    input: {
      timing,
      /** Milliseconds for this member and all that restart before it. The agent adds the time for reading their data. */
      timeoutMs,
    },
    result: returns<TimedMember>(),
    onlyReads: true,
  },
} satisfies Declarations;

export interface RoundTrip {
  readonly address: string;
  /** The shortest of several attempts; null if none succeeded. */
  readonly ms: number | null;
}

export interface MeasuredRoundTrips {
  readonly member: string;
  readonly roundTrips: readonly RoundTrip[];
}

export interface TimedMember {
  readonly member: string;
  /** Milliseconds since the command was received. */
  readonly waitedMs: number;
}
