/**
 * Keeps the peer URL of this member right in the member list. An operator can change it, and so can an agent that exits
 * during a change of the transport. A member with a wrong one looks healthy, since it dials its peers. But once it
 * leads, the others cannot forward keep-alives to it, and leases of live clients expire (etcd issue 8298).
 */

import { isAt } from '#model/dns/addresses.ts';
import { getPeerUrl } from '#model/process/arguments.ts';
import { answersReads } from '#model/rules/health.ts';
import { changeTimeoutMs } from '../../clients/etcd/etcdMembership.ts';
import { describeError } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';
import { readPauseReason } from '../runtime/view/operationLock.ts';
import { choosePeerForChanges } from '../runtime/view/peers.ts';

/** A wrong URL is reported from this round on. During a change of the transport it is wrong for a moment. */
const reportedFromRound = 3;

/** @returns whether the list has the URL on which this member listens; a running operation corrects it itself */
export async function peerUrlFits(context: AgentContext): Promise<boolean> {
  return (await correctPeerUrl(context)) === 'fits';
}

/** Returns one round. While the URL is right, it only uses the observation that the duties share. */
export function createPeerUrlWatch(context: AgentContext): () => Promise<void> {
  const { identity, disk, observe, reports } = context;
  let wrongRounds = 0;
  return async () => {
    const { pid, status, peerUrls = [] } = await observe();
    const spec = disk.member();
    if (pid === null || spec === null) return;
    // A member that is cut off can have an old list.
    const result = answersReads(status) && areOnly(peerUrls, getPeerUrl(spec)) ? 'fits' : await correctPeerUrl(context);
    if (result === 'unknown') return;
    wrongRounds = result === 'fits' ? 0 : wrongRounds + 1;
    if (result === 'fits' || wrongRounds < reportedFromRound) return reports.set('peer URL', []);
    const text = `the member list has ${result.listed.join(', ')} for ${identity.instanceId}, which listens on ${getPeerUrl(spec)}. It is not corrected yet: ${result.reason}`;
    reports.set('peer URL', [{ text, heading: 'wrong-peer-url', member: identity.instanceId, cause: result.reason }]);
  };
}

const areOnly = (urls: readonly string[], url: string) => urls.length === 1 && urls[0] === url;

interface WrongPeerUrl {
  readonly listed: readonly string[];
  /** Why it stays. */
  readonly reason: string;
}

/** @returns `unknown` if no member lists this one */
async function correctPeerUrl(context: AgentContext): Promise<'fits' | 'unknown' | WrongPeerUrl> {
  const { identity, disk, record, turns, readClusterView, log, etcd } = context;
  const { state } = await readClusterView('members');
  const spec = disk.member();
  // A member has no name before its first start.
  const own =
    state?.members.find(({ name }) => name === identity.instanceId) ??
    state?.members.find(({ name, peerUrls }) => !name && isAt(peerUrls, identity.address));
  if (spec === null || state === null || own === undefined) return 'unknown';
  const peer = getPeerUrl(spec);
  if (areOnly(own.peerUrls, peer)) return 'fits';
  const wrong = (reason: string) => ({ listed: own.peerUrls, reason });
  const through = choosePeerForChanges(state);
  if (through === undefined) return wrong('no member answers a linearizable read');
  const paused = await readPauseReason('changeMembers', record);
  if (paused !== null) return wrong(paused);
  const { busy } = await turns
    .take('peer URL', async (turn) => {
      turn.check();
      await etcd.membership({ ...through, timeoutMs: changeTimeoutMs }).update(own.id, peer);
      return { changed: false, result: true };
    })
    .catch((error: Error) => ({ busy: describeError(error) }));
  if (busy !== null) return wrong(busy);
  log('peer URL corrected', { from: own.peerUrls, to: peer }, 'warn');
  await record.audit({ what: `peer URL of ${identity.instanceId} corrected`, why: 'etcd listens there', after: peer });
  return 'fits';
}
