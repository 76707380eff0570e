/** Reads the facts from which an instance that is being terminated decides its next step. */
import { isAt } from '#etcd/dns/addresses.ts';
import { answersReads } from '#etcd/rules/health.ts';
import { ownMembers } from '#etcd/rules/knownMembers.ts';
import type {
  LeaveProgress,
  LeavingInstance,
  OtherInstances,
  WithoutQuorum,
  WithQuorum,
} from '#etcd/rules/leaveStep.ts';
import { membersIn, wantedAtLeast, wantedInAll } from '#etcd/rules/regions.ts';
import { mayHoldMember } from '../process/disk.ts';
import { setAsideReason } from '../process/diskState.ts';
import type { ClusterState, ClusterView } from '../view/clusterView.ts';
import type { LeaveOptions } from './leaveOptions.ts';

/** @throws Error if the record does not answer */
export async function readInstanceFacts(options: LeaveOptions, done: LeaveProgress): Promise<LeavingInstance> {
  const { identity, dormancy, disk, record } = options;
  const isMember = mayHoldMember(disk) || disk.registration() !== null;
  const hasRun = isMember || disk.claim() !== null;
  return {
    instanceId: identity.instanceId,
    isStored: dormancy.isStored(),
    setAside: await setAsideReason(options),
    disk: isMember ? 'member' : hasRun ? 'claim' : 'empty',
    dormant: hasRun ? await record.readDormant() : null,
    done,
  };
}

/** @throws Error if the record does not answer */
export async function readClusterFacts(
  options: LeaveOptions,
  view: ClusterView,
): Promise<NonNullable<LeavingInstance['cluster']>> {
  // The groups of a stack that is being deleted want no instances.
  const isWanted = view.seen === null ? view.unwanted === false : (wantedInAll(view.seen.regions) ?? 0) > 0;
  const isDeleted = !isWanted && (await options.isDeleted());
  const facts = view.seen === null ? await withoutQuorum(options, view) : await withQuorum(options, view.seen);
  return { isDeleted, ...facts };
}

async function withQuorum({ identity, record }: LeaveOptions, seen: ClusterState): Promise<WithQuorum> {
  const { members, leaderId, version, sinceChangeMs } = seen;
  // A member has no name before its first start, and an operator can change its peer URL.
  const own = ownMembers(members).find(
    ({ name, peerUrls }) => name === identity.instanceId || isAt(peerUrls, identity.address),
  );
  const wanted = wantedAtLeast(seen.regions, members);
  const names = wanted > 0 ? [] : ownMembers(members).flatMap((one) => (one === own ? [] : one.name));
  const leaving = await Promise.all(names.map((name) => record.isLeaving(name)));
  return {
    hasQuorum: true,
    memberId: own?.id ?? null,
    members,
    leaderId,
    wanted,
    hasPlace: membersIn(identity.region, members) < seen.group.desiredCapacity,
    version,
    sinceChangeMs,
    leavers: names.filter((_, at) => leaving[at]),
  };
}

async function withoutQuorum(options: LeaveOptions, view: ClusterView & { seen: null }): Promise<WithoutQuorum> {
  const { observe, notes, supervisor } = options;
  const { seen, member } = await observe();
  const listed = seen.members ?? notes.voters();
  const voters = member?.members.flatMap(({ name, isLearner }) => (isLearner ? [] : name)) ?? [];
  const names = [...new Set([...(listed ?? []), ...voters])];
  return {
    hasQuorum: false,
    reason: view.reason,
    isLastUnwanted: view.unwanted === true && view.last === true,
    answersReads: answersReads(seen),
    fails: supervisor.crashLooping || supervisor.keepsFailing || supervisor.held !== null,
    listed,
    voters,
    rest: await otherInstances(options, names).catch((error: Error) => ({ unknown: error.message })),
  };
}

async function otherInstances(options: LeaveOptions, names: readonly string[]): Promise<OtherInstances> {
  const { identity, record } = options;
  const found = await options.others(names);
  const others = found.others.map(async (one) => ({
    ...one,
    isLeaving: !one.gone && (await record.isLeaving(one.name)),
  }));
  return { ...found, others: await Promise.all(others), ownLog: await record.readLog(identity.instanceId) };
}
