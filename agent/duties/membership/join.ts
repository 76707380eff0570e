/** Registers this instance, whose disk is empty, as a new member of a running cluster. */

import { formatMebibytes, spaceToJoin } from '#model/data/volumeSpace.ts';
import { isAt, peerUrl } from '#model/dns/addresses.ts';
import { type MemberSpec, toBesidePortFields, toTransportFields, withStart } from '#model/process/arguments.ts';
import { blocksJoining, isUnderWay } from '#model/record/adoption.ts';
import { isDormant } from '#model/record/dormant.ts';
import type { LockRecord } from '#model/record/record.ts';
import type { Start, TransportMode } from '#model/record/start.ts';
import { getReasonCode, type ReasonCode } from '#model/reports/reasons.ts';
import { decideJoin, findRequestedStart, type JoinDecision } from '#model/rules/joining.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { getPauseReason, isEstablishedRegion } from '#model/rules/lockRules.ts';
import type { Need } from '#model/rules/regionReads.ts';
import { isTerminating } from '../../clients/aws/group.ts';
import type { Identity } from '../../clients/aws/identity.ts';
import { changeTimeoutMs } from '../../clients/etcd/etcdMembership.ts';
import { createCopies } from '../../host/copies.ts';
import { describeError } from '../../host/errors.ts';
import { freeBytes } from '../../host/files.ts';
import { logChanges } from '../../host/log.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { TurnInHand } from '../runtime/membershipTurns.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { choosePeerForChanges } from '../runtime/view/peers.ts';
import { endDowngrade } from './endDowngrade.ts';
import { createSecondMember, type FindSecondMember, type SecondMember } from './joinSecond.ts';
import { whyOldLeaderMayRemove } from './oldLockKeys.ts';
import { removeMember } from './removeMember.ts';
import { describeKeptCopy, readLargestDatabaseBytes } from './volumeSpace.ts';

interface Joiner extends AgentContext {
  /** The transport of the new member. */
  readonly mode: TransportMode;
  /** Installs the release if it is missing, before a member is registered that could not start. */
  readonly install: (version: string) => Promise<unknown>;
}

const pauseMs = 500;
/** Only the boot renews the certificates of an instance without a member. They last a day at least. */
const longestWaitMs = 3_600_000;

/**
 * Retries until this instance is registered and may start. Reports the reason for waiting.
 * @returns null if an operation has ended, since the transport may have changed, if the cluster is dormant, and after
 * a long wait
 */
export async function join(
  context: AgentContext,
  mode: TransportMode,
  install: Joiner['install'],
): Promise<MemberSpec | null> {
  const joiner = { ...context, mode, install };
  const { log, enter, clock } = joiner;
  const hasOperationEnded = createOperationWatch(joiner);
  const secondMember = createSecondMember(joiner);
  const logChange = logChanges(log);
  const untilMs = clock.preciseMs() + longestWaitMs;
  // Earlier answers may be from before the first member of a resumed cluster was launched.
  for (let need: Need = 'fresh'; ; need = 'waiting') {
    const step = await takeNextStep(joiner, { hasOperationEnded, secondMember, need }).catch((error: Error) =>
      wait(describeError(error), getReasonCode(error)),
    );
    if (step === 'outdated') return null;
    if (step.spec !== null) return step.spec;
    if (clock.preciseMs() > untilMs) return null;
    enter('joining', step.reason, step.code);
    logChange(step.reason, 'joining', { reason: step.reason });
    await clock.sleep(pauseMs);
  }
}

type JoinStep =
  { readonly spec: MemberSpec } | { readonly spec: null; readonly reason: string; readonly code: ReasonCode };

function whyLockForbids({ identity }: Joiner, lock: LockRecord | null): string | null {
  const duty = isEstablishedRegion(lock, identity.region, identity.homeRegion) ? 'joinAsSuccessor' : 'join';
  return getPauseReason(duty, lock);
}

/** Returns a function that reports whether an operation has ended since its first call. */
function createOperationWatch(joiner: Joiner): (lock: LockRecord | null) => boolean {
  let first: number | null = null;
  let underWay = false;
  return (lock) => {
    const token = lock?.token ?? 0;
    first ??= token;
    const paused = whyLockForbids(joiner, lock) !== null;
    underWay ||= paused;
    return !paused && (underWay || token !== first);
  };
}

interface Attempt {
  readonly hasOperationEnded: (lock: LockRecord | null) => boolean;
  readonly secondMember: FindSecondMember;
  readonly need: Need;
}

async function takeNextStep(
  joiner: Joiner,
  { hasOperationEnded, secondMember, need }: Attempt,
): Promise<JoinStep | 'outdated'> {
  const { record, readClusterView, install, turns } = joiner;
  const [lock, dormant] = await Promise.all([record.read('lock'), record.read('dormant')]);
  // The cluster no longer has members, or its first member is not ready for others.
  if (hasOperationEnded(lock) || isDormant(dormant)) return 'outdated';
  const paused = whyLockForbids(joiner, lock);
  if (paused !== null) return wait(`${paused}: no instance joins until it is released`, 'lockHeld');
  const restartedBy = dormant?.claim?.instanceId ?? null;
  const first = await readClusterView(need);
  if (first.state === null) {
    const second = await secondMember(restartedBy);
    return second === null ? wait(first.reason, first.code) : startSecond(joiner, second);
  }
  const { state } = first;
  const decision = decide(joiner, state, restartedBy);
  if (decision.action === 'wait') return wait(decision.reason);
  if (decision.action !== 'start' && blocksJoining(state.adoption)) return 'outdated';
  const obstacle = decision.action === 'add' ? await whyNotAdd(joiner, state) : null;
  if (obstacle !== null) return wait(obstacle);
  const joinAs = findRequestedStart(lock, state.members);
  const version = joinAs?.version ?? state.version;
  await install(version);
  if (decision.action === 'start')
    return start(joiner, state, joinAs ?? { version, snapshotCount: 0, v2Api: await needsV2Api(joiner, state) });
  const purpose = decision.action === 'add' ? 'join' : `remove ${decision.memberId}`;
  const newMember = { peerUrl: ownPeerUrl(joiner), instanceId: joiner.identity.instanceId };
  const notes = decision.action === 'add' ? { newMember } : {};
  const taken = await turns.take(purpose, (turn) => changeInTurn(joiner, decision, restartedBy, turn), notes);
  return wait(taken.busy ?? taken.result);
}

async function whyNotAdd(joiner: Joiner, state: ClusterState): Promise<string | null> {
  return (
    (await whyNoSpace(joiner, state)) ?? whyOldLeaderMayRemove(state, joiner.identity.cluster, joiner.clock.awsMs())
  );
}

/**
 * Returns whether the new member needs the v2 API, whose clients can use any member.
 * @throws Error if a healthy member does not answer
 */
async function needsV2Api({ etcd }: Joiner, { peers }: ClusterState): Promise<boolean> {
  const answers = await Promise.all(peers.filter(({ healthy }) => healthy).map((peer) => etcd.servesV2(peer)));
  return answers.includes(true);
}

function ownPeerUrl({ identity, mode }: Pick<Joiner, 'identity' | 'mode'>): string {
  return peerUrl(identity.address, mode === 'tls');
}

/**
 * Checks the free space. A learner that cannot store the leader's snapshot would block all other joins, and each
 * attempt changes the membership.
 * @returns null if there is enough space, possibly after deleting old copies
 */
async function whyNoSpace({ layout, log, etcd }: Joiner, state: ClusterState): Promise<string | null> {
  if (freeBytes(layout.dataVolume) === null) return null;
  const needed = spaceToJoin(await readLargestDatabaseBytes(state, etcd));
  const copies = createCopies(layout);
  const deleted = copies.freeSpace(needed);
  if (deleted.length > 0) log('copies deleted for room', { deleted, bytes: needed }, 'warn');
  const free = freeBytes(layout.dataVolume) ?? needed;
  if (free >= needed) return null;
  const left = Math.floor(free / 1024 ** 2);
  return `the data volume has ${left} MiB left, and this member needs ${formatMebibytes(needed)} to join: enlarge the volume${describeKeptCopy(copies)}`;
}

function wait(reason: string, code: ReasonCode = 'other'): JoinStep {
  return { spec: null, reason, code };
}

function decide({ identity, disk, mode }: Joiner, state: ClusterState, restartedBy: string | null): JoinDecision {
  const registration = disk.registration();
  return decideJoin({
    self: {
      name: identity.instanceId,
      peerUrl: ownPeerUrl({ identity, mode }),
      zone: identity.zone,
      region: identity.region,
    },
    members: state.members,
    wanted: state.group.desiredCapacity,
    version: state.version,
    registered: registration === null || registration.started ? null : registration,
    sinceChangeMs: state.sinceChangeMs,
    restartedBy,
    terminating: state.group.instances.filter(isTerminating).map(({ instanceId }) => instanceId),
    leaderId: state.leaderId,
    joinsOldCluster: state.adoption?.phase === 'joining',
  });
}

/** Checks the cluster again in the turn, and changes the membership only if the decision is the same. */
async function changeInTurn(
  joiner: Joiner,
  expected: JoinDecision,
  restartedBy: string | null,
  turn: TurnInHand,
): Promise<{ changed: boolean; result: string }> {
  const { disk, record, readClusterView, identity, metadata, log, etcd } = joiner;
  // An instance that is being terminated waits for open turns. No new one may start after that.
  if ((await metadata.targetLifecycleState()) === 'Terminated')
    return { changed: false, result: 'this instance is being terminated' };
  const view = await readClusterView(expected.action === 'add' ? 'capacity' : 'fresh');
  if (view.state === null) return { changed: false, result: view.reason };
  // An operation can have begun while the release was downloaded.
  const paused = whyLockForbids(joiner, await record.read('lock'));
  if (paused !== null) return { changed: false, result: paused };
  const { state } = view;
  if (blocksJoining(state.adoption)) return { changed: false, result: 'the adoption is being rolled back' };
  const decision = decide(joiner, state, restartedBy);
  if (decision.action !== expected.action || decision.action === 'wait' || decision.action === 'start')
    return { changed: false, result: decision.reason };
  const through = choosePeerForChanges(state);
  if (through === undefined) return { changed: false, result: 'no member answers a linearizable read' };
  await endDowngrade(through, joiner);
  const audited = { what: decision.reason, why: `${identity.instanceId} joins` };
  if (decision.action === 'remove') {
    const { memberId } = decision;
    await removeMember(joiner, turn, { memberId, members: state.members, through, ...audited, details: { decision } });
    return { changed: true, result: decision.reason };
  }
  await recordPlace(joiner);
  turn.check();
  const membership = etcd.membership({ ...through, timeoutMs: changeTimeoutMs });
  const memberId = await membership.add(ownPeerUrl(joiner), decision.asLearner);
  disk.register({ memberId, started: false, ...(!decision.asLearner && { voter: true }) });
  disk.own(identity.instanceId);
  log('membership changed', { decision, through: through.address });
  const before = state.members.map(({ id, name }) => `${id} ${name}`);
  const after = [...before, `${memberId} ${identity.instanceId}`];
  await record.audit({ event: 'membership', ...audited, before, after });
  return { changed: true, result: decision.reason };
}

/**
 * Records the zone before the member can be listed, so that its place is known while its region does not answer. The
 * claim on disk makes a terminated instance check whether it was added.
 */
async function recordPlace({ disk, record, identity }: Joiner): Promise<void> {
  await record.claimStart(identity.instanceId, disk.claim() ?? disk.newClaim(), identity.zone);
}

/**
 * Starts the registered member once every member lists it: otherwise its start fails with "member count is unequal".
 */
async function start(joiner: Joiner, state: ClusterState, as: Start): Promise<JoinStep> {
  const { identity, disk, etcd } = joiner;
  // An etcd with a contradicting member list may never list this member.
  const consulted = state.peers.filter(({ address }) => !state.odd.some((one) => one.address === address));
  const peers = await etcd.peers(consulted.map(({ address }) => address));
  const behind = peers.find(({ list }) => !list.members.some(({ peerUrls }) => isAt(peerUrls, identity.address)));
  if (behind !== undefined) return wait(`${behind.address} does not list this member yet`);
  const unnamed = state.members.find(
    ({ name, foreign, peerUrls }) => name === '' && !foreign && !isAt(peerUrls, identity.address),
  );
  if (unnamed !== undefined) return wait(`the member at ${unnamed.peerUrls.join(', ')} has not started`);
  const registration = disk.registration();
  if (registration === null) return wait('the registration of this member is gone from its disk');
  const members = state.members.flatMap((member) => toInitialMembers(member, identity));
  const spec = await buildSpec(joiner, members, as.version);
  disk.register({ ...registration, started: true });
  const admitsOldPeers = isUnderWay(state.adoption) && spec.tls !== undefined;
  return { spec: withStart({ ...spec, ...(admitsOldPeers && { admitsOldPeers }) }, as) };
}

async function startSecond(joiner: Joiner, { members, memberId, version }: SecondMember): Promise<JoinStep> {
  await joiner.install(version);
  const spec = await buildSpec(joiner, members, version);
  joiner.disk.register({ memberId, started: true });
  return { spec };
}

async function buildSpec(
  { identity, layout, record, transport, mode }: Joiner,
  members: MemberSpec['members'],
  version: string,
): Promise<MemberSpec> {
  const bootstrap = await record.read('bootstrap');
  return {
    name: identity.instanceId,
    version,
    dataDir: layout.dataDir,
    address: identity.address,
    members,
    clusterToken: bootstrap?.clusterToken ?? identity.cluster,
    clusterState: 'existing',
    ...toTransportFields(mode, transport.files),
    ...(bootstrap !== null && toBesidePortFields(bootstrap)),
  };
}

/**
 * etcd compares its list with the cluster's by all peer URLs and takes the names from there
 * (membership.ValidateClusterAndAssignIDs). A foreign member's name may be a duplicate or contain a comma, so its id is
 * used.
 */
function toInitialMembers({ id, name, peerUrls, foreign }: KnownMember, { instanceId, address }: Identity) {
  const ofOther = foreign ? id : name;
  const as = isAt(peerUrls, address) ? instanceId : ofOther;
  return peerUrls.map((url) => ({ name: as, peerUrl: url }));
}
