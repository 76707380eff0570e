/**
 * Restarts etcd with another release, newer or older, and writes an audit entry. Refuses releases that are older than
 * the cluster version.
 */

import { isAt } from '#model/dns/addresses.ts';
import { getPeerUrl, type MemberSpec, toStart } from '#model/process/arguments.ts';
import { whyOlderCannotStart } from '#model/versions/upgradeStep.ts';
import { isOlderMinor } from '#model/versions/versions.ts';
import { changeTimeoutMs } from '../clients/etcd/etcdMembership.ts';
import { type ClusterState, isAlone } from '../duties/runtime/view/clusterView.ts';
import { choosePeerForChanges } from '../duties/runtime/view/peers.ts';
import { describeError } from '../host/errors.ts';
import { buildEtcdCommand } from '../host/etcdProcess.ts';
import { poll } from '../host/poll.ts';
import type { CommandContext } from './commandContext.ts';

export interface EtcdSwap {
  readonly from: MemberSpec;
  readonly to: MemberSpec;
  /** Binary of `to`. */
  readonly binary: string;
  readonly what: 'changed' | 'rolled back';
  readonly why: string;
  /** Persists what a later agent needs. Runs while etcd is stopped. */
  readonly note: () => void;
  /** Whether the plan has checked the cluster version, which the agent cannot read without a quorum. */
  readonly mayLackQuorum?: true;
}

/**
 * @throws Error if the cluster version does not allow the older release, or cannot be read in time; as Supervisor.swap
 */
export async function swapEtcd(swap: EtcdSwap, context: CommandContext): Promise<void> {
  const { from, to, binary, what, why, note } = swap;
  const { supervisor, record, identity, log } = context;
  await movePeerUrl(from, to, false, context);
  let isSwapped = false;
  await supervisor.swap(what === 'changed' ? 'operationStep' : 'rollback', async () => {
    await requireOldClusterVersion(swap, context);
    await movePeerUrl(from, to, true, context);
    note();
    isSwapped = true;
    return buildEtcdCommand(binary, to);
  });
  if (!isSwapped) throw new Error('the agent no longer supervises etcd');
  const change = `etcd on ${identity.instanceId} ${what} from ${from.version} to ${to.version}`;
  await record
    .audit({
      ...(from.version !== to.version && { event: 'version' }),
      what: change,
      why,
      before: toStart(from),
      after: toStart(to),
    })
    .catch((error: Error) =>
      log('release change not recorded in the audit trail', { error: describeError(error) }, 'warn'),
    );
}

/** If this member led, the others elect a new leader first. */
const untilAnswered = { everyMs: 1_000, withinMs: 10_000 };

/** Reads the cluster version from the other members while this one is stopped. */
async function requireOldClusterVersion(
  { from, to, mayLackQuorum }: EtcdSwap,
  { readClusterView }: CommandContext,
): Promise<void> {
  if (!isOlderMinor(to.version, from.version)) return;
  await poll(untilAnswered, async () => {
    const view = await readClusterView();
    const answers = view.state?.peers.map(({ clusterVersion }) => clusterVersion) ?? [];
    const against = whyOlderCannotStart(to.version, answers, mayLackQuorum || isAlone(view));
    if (against !== null && answers.length > 0) throw new Error(against);
    return against;
  });
}

/** If this member led, the others elect a new leader first. */
const untilUrlChanged = { everyMs: 500, withinMs: 10_000 };

/**
 * Changes this member's peer URL in the member list if its scheme changes. Another member does that while this one is
 * stopped, so that no peer dials a scheme that this member does not serve.
 * A single member changes it before it stops, since no peer dials it.
 * @param stopped whether this member's etcd is stopped
 * @throws Error if the change did not succeed in time
 */
async function movePeerUrl(from: MemberSpec, to: MemberSpec, stopped: boolean, context: CommandContext): Promise<void> {
  if (getPeerUrl(from) === getPeerUrl(to)) return;
  const attempt = async () => {
    const view = await context.readClusterView();
    // A single member has changed it before it stopped.
    if (isAlone(view) === stopped) return null;
    return view.state === null ? view.reason : changePeerUrl(view.state, getPeerUrl(to), context);
  };
  const failure = `the peer URL of ${context.identity.instanceId} was not changed`;
  await poll(untilUrlChanged, attempt, (why) => new Error(`${failure}: ${why}`));
}

/** @returns why it was not changed; null once all healthy members list the URL */
async function changePeerUrl(state: ClusterState, url: string, context: CommandContext): Promise<string | null> {
  const { identity, log } = context;
  const own = state.members.find(({ peerUrls }) => isAt(peerUrls, identity.address));
  if (own === undefined) return 'no healthy member lists it';
  if (own.peerUrls.length === 1 && own.peerUrls[0] === url) return null;
  const through = choosePeerForChanges(state);
  if (through === undefined) return 'no member answers a linearizable read';
  try {
    await context.membership({ ...through, timeoutMs: changeTimeoutMs }).update(own.id, url);
    log('peer URL changed', { from: own.peerUrls, to: url, through: through.address });
    return null;
  } catch (error) {
    return describeError(error);
  }
}
