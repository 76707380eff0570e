/**
 * Decides before each start of etcd whether it may start with the data on this disk. A check after the start is too
 * late: a member that has forgotten entries votes, and the cluster can elect a leader without acknowledged writes.
 */

import { describeMissingEntries, type LogOnDisk } from '#model/data/progress.ts';
import { isAt } from '#model/dns/addresses.ts';
import { classifyExit } from '#model/process/exits.ts';
import type { Problem } from '#model/reports/problems.ts';
import { isWiped } from '#model/rules/bootstrap.ts';
import { whyChangeIsUnsafe } from '#model/rules/memberSafety.ts';
import { failuresThatProve } from '#model/rules/replacement.ts';
import { VolumeFault } from '../../host/dataVolume.ts';
import { describeError, logIfProgrammingError } from '../../host/errors.ts';
import type { EtcdCommand } from '../../host/etcdProcess.ts';
import { isShortage } from '../../host/files.ts';
import type { StartCause, StartDecision } from '../runtime/supervise.ts';
import type { ClusterState, ClusterView } from '../runtime/view/clusterView.ts';
import { whyRegionIsGivenUp } from '../runtime/view/givenUp.ts';
import { type GuardParts, type HostChecks, notListed, whyKeepData } from './failingData.ts';

export interface StartGuard {
  decide(command: EtcdCommand, cause: StartCause): Promise<StartDecision>;
  /** Why the data of an etcd that fails at each start is kept; null if it does not fail. */
  readonly plan: string | null;
}

/** Without an answer from a quorum in this time, etcd starts: the quorum may depend on this member. */
const answerWithinMs = 4_000;
/** For the item `given-up`, which is in the home region. */
const markWithinMs = 1_000;

export function createStartGuard(parts: GuardParts, host: HostChecks): StartGuard {
  const { identity, disk, notes, reports, log, clock } = parts;
  let plan: string | null = null;
  /** Whether the last decision met a fault of the data volume. */
  let lackedVolume = false;
  let givenUp: string | null = null;

  /** Keeps the last answer if the record fails or is late, because etcd has to start without DynamoDB. */
  async function refreshGivenUp(): Promise<void> {
    const read = whyRegionIsGivenUp(parts).then((why) => {
      givenUp = why;
    }, logIfProgrammingError);
    await Promise.race([read, clock.sleep(markWithinMs)]);
  }

  async function decide(command: EtcdCommand, cause: StartCause): Promise<StartDecision> {
    plan = null;
    if (!disk.hasMember()) return giveUpIfWiped() ?? decideWithoutData(command, cause);
    const logEnd = readLog();
    const missing = logEnd === null ? null : describeMissingEntries(logEnd, notes.progress());
    if (cause.meant && missing === null) return decideWithData(command);
    const view = await readViewInTime();
    if (view.state !== null && !isListed(view.state, logEnd) && (await isStillUnlisted(logEnd)))
      return { giveUp: 'removed' };
    if (missing !== null) return decideForOutdatedDisk(view, missing);
    return (await decideForFailingData(view, cause)) ?? decideWithData(command);
  }

  function giveUpIfWiped(): StartDecision | null {
    return isWiped({ hasRun: disk.hasRun(), hasMember: disk.hasMember() }) ? { giveUp: 'wiped' } : null;
  }

  function decideWithoutData(command: EtcdCommand, { lastOutput, failures }: StartCause): StartDecision {
    // etcd was rejected before it wrote anything. It starts again with the same registration and a new member list.
    const outdated = classifyExit(lastOutput) === 'notJoined' || failures >= failuresThatProve;
    if (outdated) return { giveUp: 'notJoined' };
    notes.forgetMember();
    return command;
  }

  /** Checks the disk again, since the queries took time. A member that has run never forms a new cluster. */
  function decideWithData(command: EtcdCommand): StartDecision {
    if (!disk.hasRun()) return command;
    const args = command.arguments.map((argument) =>
      argument.startsWith('--initial-cluster-state=') ? '--initial-cluster-state=existing' : argument,
    );
    return giveUpIfWiped() ?? { ...command, arguments: args };
  }

  /** Returns null if the log is damaged or empty: etcd itself refuses it. */
  function readLog(): LogOnDisk | null {
    try {
      const logEnd = host.readLog();
      return logEnd?.memberId === '0' ? null : logEnd;
    } catch (error) {
      if (isShortage(error)) throw error;
      log('write-ahead log not read', { error: describeError(error) }, 'warn');
      return null;
    }
  }

  function readViewInTime(): Promise<ClusterView> {
    const late: ClusterView = { state: null, reason: 'no member answers a linearizable read' };
    return Promise.race([parts.readClusterView(), clock.sleep(answerWithinMs).then(() => late)]);
  }

  /** Returns whether the cluster lists the member with this data. */
  function isListed(state: ClusterState, logEnd: LogOnDisk | null): boolean {
    if (logEnd === null) return findOwnMember(state) !== undefined;
    return state.clusterId === logEnd.clusterId && state.members.some(({ id }) => id === logEnd.memberId);
  }

  /** The members of the first view answered a linearizable read, so their lists are up to date now. */
  async function isStillUnlisted(logEnd: LogOnDisk | null): Promise<boolean> {
    const { state } = await readViewInTime();
    return state !== null && !isListed(state, logEnd);
  }

  function findOwnMember({ members }: ClusterState): ClusterState['members'][number] | undefined {
    const { instanceId, address } = identity;
    return members.find(({ name, peerUrls }) => name === instanceId || isAt(peerUrls, address));
  }

  function decideForOutdatedDisk(view: ClusterView, missing: string): StartDecision {
    const why = view.state === null ? view.reason : whyUnsafeWithoutOwn(view.state);
    if (why !== null)
      return {
        hold: `its disk holds an older state than the member had: ${missing}. Its data is not replaced yet: ${why}`,
      };
    log('the disk holds an older state than the member had', { missing }, 'error');
    return { giveUp: 'forgotten' };
  }

  function whyUnsafeWithoutOwn(state: ClusterState): string | null {
    const own = findOwnMember(state);
    if (own === undefined) return notListed;
    const unsafe = whyChangeIsUnsafe(state.members, { kind: 'remove', id: own.id });
    return unsafe;
  }

  /** Returns null if etcd may start with its data. */
  async function decideForFailingData(view: ClusterView, cause: StartCause): Promise<StartDecision | null> {
    const isDamaged = classifyExit(cause.lastOutput) === 'corrupt';
    if (cause.failures === 0 && !isDamaged) return null;
    const ownId = (view.state && findOwnMember(view.state)?.id) ?? null;
    const keptBecause = await whyKeepData(parts, host, cause, ownId, view).catch(describeError);
    if (keptBecause === null) return { giveUp: isDamaged ? 'corrupt' : 'failing' };
    plan = `its data is not replaced: ${keptBecause}`;
    return null;
  }

  return {
    async decide(command, cause) {
      if (identity.region !== identity.homeRegion) await refreshGivenUp();
      if (givenUp !== null) return { hold: givenUp };
      try {
        // An exit that the volume caused can look like damaged data.
        const decision = await decide(command, lackedVolume ? { meant: false, lastOutput: '', failures: 0 } : cause);
        lackedVolume = false;
        reports.set('disk', 'hold' in decision ? [describeHold(identity.instanceId, decision.hold)] : []);
        return decision;
      } catch (error) {
        if (!(error instanceof VolumeFault)) throw error;
        lackedVolume = true;
        return { hold: describeError(error) };
      }
    },
    get plan() {
      return plan;
    },
  };
}

function describeHold(instanceId: string, why: string): Problem {
  const text = `${instanceId} does not start etcd: ${why}. Do not terminate any other member: it may be the only one with some acknowledged writes. Start the members that are down: this member then gets its data from them`;
  return { text, heading: 'disk-outdated', member: instanceId, cause: why };
}
