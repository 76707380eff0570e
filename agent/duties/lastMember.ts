/** Keeps an instance that may have the only copy of the data until another member or the bucket has it. */
import { answersReads } from '#etcd/health.ts';
import { called, ownMembers } from '#etcd/knownMembers.ts';
import { quorum } from '#etcd/membership.ts';
import { type OtherMember, reachesFurther } from '#etcd/recovery.ts';
import { wantedAtLeast } from '#etcd/regions.ts';
import { systemClock } from '../host/clock.ts';
import { groupNameOf, terminationHook } from '../protocol.ts';
import type { ClusterState } from './clusterView.ts';
import type { LeaveOptions, Step } from './leaveOptions.ts';

/** Without a renewal, the hook times out after 15 minutes (infra/members/instances.ts). */
const renewHookEveryMs = 60_000;
/** Pause between two attempts to store the last copy. Each attempt stops etcd. */
const storeAgainMs = 15_000;

/** Renews the lifecycle hook while this member cannot leave, since it may hold data that no other member has. */
export function holdInstance({ disk, instances, identity, log, clock = systemClock }: LeaveOptions): {
  end(): void;
} {
  let isOver = false;
  void (async () => {
    for (;;) {
      await clock.sleep(renewHookEveryMs);
      if (isOver) return;
      if (!disk.hasMember()) continue;
      try {
        await instances.renewLifecycleAction(groupNameOf(identity.cluster), terminationHook, identity.instanceId);
      } catch (error) {
        log('lifecycle action not renewed', { error: (error as Error).message }, 'warn');
      }
    }
  })();
  return {
    end() {
      isOver = true;
    },
  };
}

/**
 * Returns why this member must stay although no region wants members: only those would be left whose agents do not
 * leave too, because they hang or do not reach AWS. They would not store the data. Auto Scaling terminates their
 * instances after 15 minutes, and this member is then the last one.
 */
export async function reasonToStay(
  { identity, record }: Pick<LeaveOptions, 'identity' | 'record'>,
  { members, regions }: Pick<ClusterState, 'members' | 'regions'>,
): Promise<string | null> {
  const left = ownMembers(members).filter(({ name, isLearner }) => !isLearner && name !== identity.instanceId);
  if (left.length === 0 || wantedAtLeast(regions, members) > 0) return null;
  const leaving = await Promise.all(left.map(({ name }) => record.isLeaving(name)));
  if (leaving.includes(true)) return null;
  return `the agents of ${left.map(called).join(', ')} have not confirmed that they leave: this member waits until their instances are terminated, and then stores the data`;
}

/**
 * Returns whether members that this cluster did not start have a quorum without this one. They may take newer writes,
 * which a later start from this member's data would lose.
 */
export async function othersContinue({ observe, others: find }: LeaveOptions): Promise<boolean> {
  const voters = (await observe()).member?.members.filter(({ isLearner }) => !isLearner) ?? [];
  if (voters.length < 3) return false;
  const { others } = await find(voters.map(({ name }) => name));
  return others.filter(({ state, gone }) => state === null && !gone).length >= quorum(voters.length);
}

/**
 * Stores the data of a member without a quorum if all others are terminated. A new instance starts the cluster with it.
 * @returns null while another member may be left, or this one may lack data: a learner has no note of the voters
 */
export async function storeSurvivor(options: LeaveOptions): Promise<Step | null> {
  const { identity, notes, observe, others: find, supervisor } = options;
  const { seen } = await observe();
  const listed = seen.members ?? notes.voters();
  // A removed member has left, and the others have newer data.
  if (answersReads(seen) || !listed?.includes(identity.instanceId)) return null;
  // The etcd of an only member that just restarts answers again, and its successor joins.
  const fails = supervisor.crashLooping || supervisor.keepsFailing || supervisor.held !== null;
  if (listed.length === 1 && !fails) return null;
  const isOnlyOne = async () => {
    const { others, silentRegions } = await find(listed);
    return silentRegions.length === 0 && others.every(({ gone }) => gone);
  };
  return (await isOnlyOne()) ? store(options, isOnlyOne) : null;
}

/**
 * Lets this member leave without a quorum if all others leave too: they would wait for each other until Auto Scaling
 * terminates them. The member whose log reaches furthest stays until it is the last one. The others leave a copy of
 * their data.
 * @returns null if this member stays, or another one may not be leaving
 */
export async function leaveToBest(options: LeaveOptions): Promise<Step | null> {
  const { identity, notes, observe, others: find, record, storeCopy, clock = systemClock } = options;
  const { seen } = await observe();
  // Written only while this member has no quorum, and outdated a minute later.
  const own = await record.readLog(identity.instanceId);
  if (answersReads(seen) || own === null) return null;
  const { others, silentRegions } = await find(seen.members ?? notes.voters() ?? []);
  const left = others.filter(({ gone }) => !gone);
  const leaving = await Promise.all(left.map(({ name }) => record.isLeaving(name)));
  if (silentRegions.length > 0 || leaving.includes(false)) return null;
  const isBetter = ({ name, log }: OtherMember) =>
    log !== null && (reachesFurther(log, own) || (!reachesFurther(own, log) && name < identity.instanceId));
  const best = left.every(({ log }) => log !== null) ? left.find(isBetter) : undefined;
  if (best === undefined) return null;
  const key = await storeCopy().catch(async (error: Error) => {
    await clock.sleep(storeAgainMs);
    throw error;
  });
  const reason = `${best.name} stores the data of the cluster: its log reaches as far as the one here. A copy of the data here is in ${key}`;
  return { action: 'go', reason };
}

/**
 * Stores the data of the last member. The instance stays until that has succeeded.
 * @param isLast called again while this member's etcd is stopped
 */
export async function store(options: LeaveOptions, isLast = () => isUnwanted(options)): Promise<Step> {
  const { dormancy, observe, reports, identity, enter, clock = systemClock } = options;
  enter('leaving', 'no other member is left: uploading the data to the bucket');
  try {
    // Without a quorum, clients can have seen writes that this member lacks.
    const outcome = await dormancy.store(isLast, answersReads((await observe()).seen));
    if (outcome === 'wanted')
      return {
        action: 'wait',
        reason: 'the desired capacity is no longer 0: this member serves until others have joined',
      };
    if (outcome === 'behind') return await leaveCopy(options);
    reports.set('dormancy', []);
    return { action: 'go', reason: 'the data of the cluster is stored for its next start' };
  } catch (error) {
    const why = (error as Error).message;
    const text = `${identity.instanceId} holds the last copy of the data, which is not stored in the bucket: ${why}`;
    reports.set('dormancy', [{ text, heading: 'last-copy-not-stored' }]);
    await clock.sleep(storeAgainMs);
    return { action: 'wait', reason: text };
  }
}

/** The operator decides how the cluster continues. */
async function leaveCopy({ identity, record, storeCopy }: LeaveOptions): Promise<Step> {
  const key = await storeCopy();
  const reason = `the archive has newer writes than ${identity.instanceId}. Its data is in ${key}. Start RecoverCluster`;
  await record
    .audit({ event: 'membership', what: `${identity.instanceId} was the last member, and left`, why: reason })
    .catch(() => {});
  return { action: 'go', reason };
}

/** Runs while this member's etcd is stopped. @throws Error if it is unknown */
async function isUnwanted({ readClusterView }: LeaveOptions): Promise<boolean> {
  const view = await readClusterView();
  if (view.seen === null && view.unwanted === undefined) throw new Error(view.reason);
  return view.seen === null && view.unwanted === true;
}
