/**
 * Takes answers out of the clients' records in one hosted zone, and follows the change until clients can see it:
 *
 *     write, with retries -> GetChange returns INSYNC -> the TTL passes
 *
 * The zone is read again all the time, since a writer with an older view can undo the change. It then begins again.
 */
import { listOutdatedNames, selectClientSets } from '#model/dns/clientSets.ts';
import { canonicalName } from '#model/dns/dnsNames.ts';
import type { RecordSet } from '#model/dns/dnsRecords.ts';
import { longestPropagationMs, usualPropagationMs } from '#model/dns/propagation.ts';
import type { HostedZone } from '../../clients/aws/hostedZone.ts';
import type { Clock } from '../../host/clock.ts';
import { describeError } from '../../host/errors.ts';
import type { WrittenSets } from '../runtime/services/dns.ts';

export interface Withdrawal {
  readonly zoneId: string;
  readonly domain: string;
  /** The TTL of earlier answers is at least this long. */
  readonly ttlSeconds: number;
  isWithdrawn(value: string): boolean;
  /** Reads the cluster, and writes the records. Throws if that fails. */
  write(): Promise<WrittenSets>;
}

export interface Withdrawn {
  /** `unconfirmed`: Route 53 has accepted the records, but it is unknown whether clients see them. */
  readonly verdict: 'visible' | 'unconfirmed' | 'failed';
  /** Why clients may still get the answers; empty for `visible`. */
  readonly reason: string;
  /** Number of attempts to write. */
  readonly attempts: number;
}

export interface WaitLimits {
  /** Sleeps, and keeps the caller's turn or note alive. An error ends the wait. */
  wait(ms: number): Promise<unknown>;
  /** The latest end, on the monotonic clock. */
  readonly untilMs: number;
}

/** How long failed writes are retried. */
const retryForMs = 60_000;
const mostUndone = 5;
/** Added to the TTL, for requests in flight. */
const marginMs = 1_000;
/** Pauses double. The longest is shorter than a round of the leader's agent, so that no undone change is missed. */
const pausesMs = { first: 250, longest: 4_000 } as const;

/** Follows all withdrawals at the same time, and returns the result of each. */
export async function awaitWithdrawn(
  withdrawals: readonly Withdrawal[],
  { wait, untilMs }: WaitLimits,
  zone: HostedZone,
  clock: Pick<Clock, 'monotonicMs'>,
): Promise<readonly Withdrawn[]> {
  const followed = withdrawals.map((one) => follow(one, zone, clock.monotonicMs));
  for (let open = followed; ;) {
    const pauses = await Promise.all(open.map(({ advance }) => advance()));
    open = open.filter((_, at) => pauses[at] !== null);
    const leftMs = untilMs - clock.monotonicMs();
    if (open.length === 0 || leftMs <= 0) return followed.map(({ result }) => result());
    await wait(Math.ceil(Math.min(leftMs, ...pauses.filter((ms) => ms !== null))));
  }
}

/** The clients' sets after a write that Route 53 has accepted. */
interface Accepted {
  readonly desired: readonly RecordSet[];
  readonly atMs: number;
  /** Changes that are not INSYNC yet; null: another agent has made the change, and only that one knows its id. */
  pendingIds: readonly string[] | null;
  /** From when the TTL counts; null: the change may still be on its way. */
  propagatedAtMs: number | null;
  /** Why INSYNC was not seen; null: it was, or no record had to change. */
  doubt: string | null;
}

function follow(withdrawal: Withdrawal, zone: HostedZone, nowMs: () => number) {
  const { zoneId, domain, isWithdrawn } = withdrawal;
  let { ttlSeconds } = withdrawal;
  let accepted: Accepted | null = null;
  let attempts = 0;
  let undone = 0;
  let failure = '';
  let failingSinceMs = nowMs();
  /** Why the last look for an undone change has failed; null: it has not. */
  let readFailure: string | null = null;
  let pauseMs: number = pausesMs.first;
  const visibleInMs = () =>
    accepted?.desired.length === 0
      ? 0
      : (accepted?.propagatedAtMs ?? Infinity) + ttlSeconds * 1_000 + marginMs - nowMs();

  const read = async () => selectClientSets(await zone.recordSets(zoneId, canonicalName(domain)), domain);

  async function write(): Promise<Accepted> {
    attempts++;
    const { desired, actual, changeIds } = await withdrawal.write();
    ttlSeconds = Math.max(ttlSeconds, ...selectClientSets(actual, domain).map((set) => set.ttlSeconds ?? 0));
    const pendingIds = changeIds.length > 0 ? changeIds : null;
    return { desired: selectClientSets(desired, domain), atMs: nowMs(), pendingIds, propagatedAtMs: null, doubt: null };
  }

  /** Submits the values that the sets have, which gives them a change id. */
  async function rewrite({ desired }: Accepted): Promise<readonly string[]> {
    const sets = (await read()).filter(({ name }) => desired.some((set) => set.name === name));
    const changes = sets.map((recordSet) => ({ action: 'UPSERT', recordSet }) as const);
    const comment = 'etcd-appliance: the same values, to learn when the name servers have them';
    // A retry would overwrite the change that has made Route 53 reject this one.
    return changes.length === 0 ? [] : [await zone.change(zoneId, changes, comment, { once: true })];
  }

  /** If GetChange fails, the usual time has to do. */
  async function checkPropagation(change: Accepted): Promise<void> {
    let longestMs = longestPropagationMs;
    try {
      change.pendingIds ??= await rewrite(change);
      const inSync = await Promise.all(change.pendingIds.map(zone.isInSync));
      change.pendingIds = change.pendingIds.filter((_, at) => !inSync[at]);
      change.doubt = change.pendingIds.length === 0 ? null : `${change.pendingIds.join()} is still PENDING`;
    } catch (error) {
      change.doubt = describeError(error);
      longestMs = usualPropagationMs;
    }
    if (change.doubt === null || nowMs() - change.atMs >= longestMs) change.propagatedAtMs = nowMs();
  }

  /** A failed read does not prolong the wait: the accepted change reaches the name servers without the API. */
  async function checkUndone({ desired }: Accepted): Promise<void> {
    let names: readonly string[];
    try {
      names = listOutdatedNames(await read(), desired, isWithdrawn);
      readFailure = null;
    } catch (error) {
      readFailure = `the records could not be read again: ${describeError(error)}`;
      return;
    }
    if (names.length === 0) return;
    undone++;
    failure = `another writer has changed ${names.join(', ')} back`;
    accepted = null;
    failingSinceMs = nowMs();
    pauseMs = pausesMs.first;
  }

  /** Takes one step. Returns the milliseconds until the next one; null at the end. */
  async function advance(): Promise<number | null> {
    if (accepted !== null) await checkUndone(accepted);
    if (undone > mostUndone) return null;
    accepted ??= await write().catch((error: Error) => {
      failure = describeError(error);
      return null;
    });
    if (accepted?.propagatedAtMs === null && accepted.desired.length > 0) await checkPropagation(accepted);
    if (accepted === null ? nowMs() - failingSinceMs >= retryForMs : visibleInMs() <= 0) return null;
    if (accepted?.propagatedAtMs != null) return Math.min(pausesMs.longest, visibleInMs());
    pauseMs = Math.min(2 * pauseMs, pausesMs.longest);
    // Jitter: members that drain together would reject each other's retries.
    return pauseMs * (0.5 + Math.random() / 2);
  }

  function result(): Withdrawn {
    if (accepted === null) return { verdict: 'failed', reason: failure, attempts };
    const reason =
      accepted.doubt ?? readFailure ?? (visibleInMs() > 0 ? `the TTL of ${ttlSeconds} s has not passed` : '');
    return { verdict: reason === '' ? 'visible' : 'unconfirmed', reason, attempts };
  }

  return { advance, result };
}
