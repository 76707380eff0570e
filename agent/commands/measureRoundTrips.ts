/**
 * Measures the round-trip time to other instances. Tests both etcd ports, since a security group may allow only one of
 * them.
 */

import { clientPort, peerPort } from '#model/dns/addresses.ts';
import { fallBackTo } from '../host/errors.ts';
import { pollUntil } from '../host/poll.ts';
import { type RoundTripOptions, roundTripMs } from '../host/roundTrip.ts';
import type { Commands, MeasuredRoundTrips, RoundTrip } from '../protocol.ts';

const tries = 6;
const longestPauseMs = 1_000;
/**
 * How long a silent address is retried, in timeouts of one attempt: 90 s for the usual 3 s. Auto Scaling reports an
 * instance as in service before its network is up.
 */
const silentDeadlines = 30;

export interface MeasureContext {
  readonly identity: { readonly instanceId: string; readonly address: string };
  /**
   * When the command was received, in milliseconds of the monotonic clock. Retries count from then, also after a
   * restart of the agent.
   */
  readonly receivedAtMs: number;
}

/**
 * Measures one address at a time, so that measurements do not disturb each other. Returns the longer time of both
 * ports, since members need both. Silent addresses are retried in parallel.
 */
export async function measureRoundTrips(
  { addresses, timeoutMs }: Commands['measureRoundTrips']['input'],
  { identity, receivedAtMs }: MeasureContext,
): Promise<MeasuredRoundTrips> {
  const untilMs = receivedAtMs + silentDeadlines * timeoutMs;
  const attempt = { localAddress: identity.address, timeoutMs };
  const first: RoundTrip[] = [];
  for (const address of addresses) first.push(await measure(address, attempt));
  const roundTrips = await Promise.all(first.map((one) => (one.ms === null ? waitFor(one, attempt, untilMs) : one)));
  return { member: identity.instanceId, roundTrips };
}

type Attempt = Pick<RoundTripOptions, 'localAddress' | 'timeoutMs'>;

/** Retries an address until both ports answered or the time is over. */
function waitFor(silent: RoundTrip, attempt: Attempt, untilMs: number): Promise<RoundTrip> {
  // Without a route, the error is immediate.
  const patience = { everyMs: Math.min(attempt.timeoutMs, longestPauseMs), withinMs: untilMs - performance.now() };
  const known = [silent];
  return pollUntil(
    patience,
    () => known.pop() ?? measure(silent.address, attempt),
    ({ ms }) => ms !== null,
  );
}

async function measure(address: string, attempt: Attempt): Promise<RoundTrip> {
  const times = await Promise.all(
    [peerPort, clientPort].map((port) => roundTripMs({ address, port, tries, ...attempt }).catch(fallBackTo(null))),
  );
  const reached = times.filter((ms) => ms !== null);
  const ms = reached.length < times.length ? null : Math.max(...reached);
  return { address, ms: ms === null ? null : Math.round(ms * 10) / 10 };
}
