/** Reads the facts from which an instance that is being terminated decides its next step. */
import { isAt } from '#model/dns/addresses.ts';
import { answersReads } from '#model/rules/health.ts';
import { selectOwnMembers } from '#model/rules/knownMembers.ts';
import type {
  LeaveProgress,
  LeavingInstance,
  OtherInstances,
  WithoutQuorum,
  WithQuorum,
} from '#model/rules/leaveStep.ts';
import { countMembersIn, sumWanted, sumWantedOrCurrent } from '#model/rules/regions.ts';
import { describeError } from '../../host/errors.ts';
import { confirmNeverCreated } from '../archive/firstWrite.ts';
import type { AgentContext, LeavingContext } from '../runtime/context.ts';
import { mayHoldMember } from '../runtime/disk.ts';
import { whyStoppedByRecovery } from '../runtime/diskState.ts';
import { type ClusterState, type ClusterView, listTerminating } from '../runtime/view/clusterView.ts';
import { whyRegionIsGivenUp } from '../runtime/view/givenUp.ts';

/** @throws Error if the record does not answer */
export async function readInstanceFacts(context: LeavingContext, done: LeaveProgress): Promise<LeavingInstance> {
  const { identity, dormancy, disk, record } = context;
  const isMember = mayHoldMember(disk) || disk.registration() !== null;
  const hasRun = isMember || disk.claim() !== null;
  const withoutMember = hasRun ? 'claim' : 'empty';
  const givenUp = await whyRegionIsGivenUp(context);
  return {
    instanceId: identity.instanceId,
    isStored: dormancy.isStored(),
    stoppedByRecovery: await whyStoppedByRecovery(context),
    ...(givenUp !== null && context.supervisor.pid === null && { givenUp }),
    disk: isMember ? 'member' : withoutMember,
    dormant: hasRun ? await record.read('dormant') : null,
    done,
  };
}

/** @throws Error if the record does not answer */
export async function readClusterFacts(
  context: AgentContext,
  view: ClusterView,
): Promise<NonNullable<LeavingInstance['cluster']>> {
  // The groups of a stack that is being deleted want no instances.
  const isWanted = view.state === null ? view.unwanted === false : (sumWanted(view.state.regions) ?? 0) > 0;
  const isDeleted = !isWanted && (await context.isDeleted());
  const facts =
    view.state === null ? await readFactsWithoutQuorum(context, view) : await readFactsWithQuorum(context, view.state);
  return { isDeleted, isNeverCreated: isDeleted && (await confirmNeverCreated(context)), ...facts };
}

async function readFactsWithQuorum({ identity, record }: AgentContext, state: ClusterState): Promise<WithQuorum> {
  const { members, leaderId, version, sinceChangeMs } = state;
  // A member has no name before its first start, and an operator can change its peer URL.
  const own = selectOwnMembers(members).find(
    ({ name, peerUrls }) => name === identity.instanceId || isAt(peerUrls, identity.address),
  );
  const wanted = sumWantedOrCurrent(state.regions, members);
  const names = wanted > 0 ? [] : selectOwnMembers(members).flatMap((one) => (one === own ? [] : one.name));
  const leaving = await Promise.all(names.map((name) => record.isLeaving(name)));
  return {
    hasQuorum: true,
    restarting: state.drained ?? null,
    terminating: listTerminating(state.regions),
    memberId: own?.id ?? null,
    members,
    leaderId,
    wanted,
    hasPlace:
      countMembersIn(
        identity.region,
        members.filter(({ isLearner }) => !isLearner),
      ) < state.group.desiredCapacity,
    version,
    sinceChangeMs,
    leavers: names.filter((_, at) => leaving[at]),
  };
}

async function readFactsWithoutQuorum(
  context: AgentContext,
  view: ClusterView & { state: null },
): Promise<WithoutQuorum> {
  const { observe, notes, supervisor } = context;
  const { status, member } = await observe();
  const listed = status.members ?? notes.voters();
  const voters = member?.members.flatMap(({ name, isLearner }) => (isLearner ? [] : name)) ?? [];
  const names = [...new Set([...(listed ?? []), ...voters])];
  return {
    hasQuorum: false,
    reason: view.reason,
    isUnwanted: view.unwanted === true,
    isLastUnwanted: view.unwanted === true && view.last === true,
    answersReads: answersReads(status),
    fails: supervisor.crashLooping || supervisor.keepsFailing || supervisor.whyNotStarted !== null,
    listed,
    voters,
    rest: await readOtherInstances(context, names).catch((error: Error) => ({ unknown: describeError(error) })),
  };
}

async function readOtherInstances(context: AgentContext, names: readonly string[]): Promise<OtherInstances> {
  const { identity, record } = context;
  const found = await context.others(names);
  const others = found.others.map(async (one) => ({
    ...one,
    isLeaving: !one.gone && (await record.isLeaving(one.name)),
  }));
  return { ...found, others: await Promise.all(others), ownLog: await record.readLog(identity.instanceId) };
}
