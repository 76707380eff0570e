/**
 * Decides whether a member may stop, or stop serving. `purposes` lists all that can stop etcd: the supervisor
 * (duties/runtime/supervise.ts) takes no request without one, and refuses one whose checks were not just passed
 * (duties/runtime/interventions.ts). interventions.ts says which purposes a pause stops, and has their brakes. Pure.
 */

import { type Diagnosis, isSick } from './diagnosis.ts';
import { leastDrillMembers } from './drill.ts';
import { isNewMember, type KnownMember, nameMember, selectOwnMembers } from './knownMembers.ts';
import { canPause, whyNotPause } from './memberSafety.ts';

export interface StopFacts {
  /** Of the member that is to stop; null: unknown. */
  readonly ownId: string | null;
  /** As the healthy members list them; null if none answers. */
  readonly members: readonly KnownMember[] | null;
  /** Its etcd does not run, or exits repeatedly. */
  readonly isDown?: boolean;
  /** The groups have no other instance. */
  readonly isAlone?: boolean;
  /** The cluster has had no leader for a minute, and this restart can remove the cause. */
  readonly mayRestoreLeader?: boolean;
  /** Of this member. */
  readonly diagnosis?: Diagnosis;
  readonly leaderId?: string | null;
  /** Ids of the instances that their groups terminate. */
  readonly terminating?: readonly string[];
}

type ListedFacts = StopFacts & { readonly members: readonly KnownMember[] };

interface StopRule {
  /** Each returns an obstacle, or null. */
  readonly checks: readonly ((facts: ListedFacts) => string | null)[];
  /** If one applies, no check is made. */
  readonly exemptions?: readonly ((facts: StopFacts) => boolean)[];
}

const isDown = (facts: StopFacts): boolean => facts.isDown === true;
const isAlone = (facts: StopFacts): boolean => facts.isAlone === true;
const isDownAlone = (facts: StopFacts): boolean => isDown(facts) && isAlone(facts);
const mayRestoreLeader = (facts: StopFacts): boolean => facts.mayRestoreLeader === true;
const areAllHealthy = ({ members }: StopFacts): boolean => members?.every(({ healthy }) => healthy) === true;

const purposes = {
  /**
   * A wrong setting must stop only one member. It waits for no learner, which may need the setting, and for no foreign
   * member, which no agent repairs.
   */
  settings: {
    checks: [whyOwnVoterIsDown, whyOtherDataDiffers, whyOthersAreNoQuorum, whyClientsNeedIt],
    exemptions: [mayRestoreLeader],
  },
  /** Renewed certificates that etcd reads only at its start. They could expire before differing data is replaced. */
  certificates: { checks: [whyOwnVoterIsDown, whyOthersAreNoQuorum], exemptions: [mayRestoreLeader] },
  /** A higher quota under the alarm NOSPACE, which it ends. */
  settingsWithoutSpace: { checks: [whyOthersAreNoQuorum], exemptions: [mayRestoreLeader] },
  /** Also this member must be healthy: before 3.6.5, it corrupts a database that a snapshot is replacing. */
  defragmentation: { checks: [whyOwnMemberIsUnsound, whyOthersAreNoQuorum, whyClientsNeedIt] },
  /** etcd keeps running, but serves nothing during `HashKV`. Its own data may differ. */
  hash: { checks: [whyVoterIsDown, whyOthersAreNoQuorum] },
  /** Under NOSPACE, while etcd runs. No write succeeds anyway, and another member may be down for long. */
  defragmentationWithoutSpace: { checks: [whyQuorumNeedsIt], exemptions: [areAllHealthy] },
  /** A snapshot stream fills this member's database. It waits for no other member, since all writes would stop. */
  snapshotStream: { checks: [whyOtherDataDiffers, whyOthersAreNoQuorum] },
  /** The same under NOSPACE, as `defragmentationWithoutSpace`. */
  snapshotStreamWithoutSpace: { checks: [whyQuorumNeedsIt], exemptions: [areAllHealthy] },
  /**
   * Another release, transport or authority. The operation's preflight refuses differing data. A step cannot wait for
   * its replacement, which the lock pauses.
   */
  operationStep: { checks: [whyVoterIsDown, whyLearnerIsListed, whyOthersAreNoQuorum], exemptions: [isDownAlone] },
  /** The way back from such a step, after which the member is not healthy. */
  rollback: { checks: [whyQuorumNeedsIt], exemptions: [isDown, isAlone] },
  /** A stopped member still counts for the quorum that commits its removal. If it may not stop, it is removed first. */
  removal: { checks: [whyQuorumNeedsIt] },
  /** The only purpose that bypasses the supervisor, which must see a real failure. */
  drill: { checks: [whyNotAtFullStrength, whyNotLeading, whyQuorumNeedsIt] },
  /** The others commit without this member (minority.ts), which cannot query them. */
  cutOff: { checks: [] },
  /** These three are sick (shedding.ts), and may still vote. Differing data is no obstacle: they serve no client anyway. */
  hung: { checks: [whyQuorumNeedsIt] },
  stalledDisk: { checks: [whyQuorumNeedsIt] },
  slow: { checks: [whyQuorumNeedsIt, whyOthersAreSickToo] },
  /** The member has not become healthy with new flags, and returns to the proven ones. */
  failedFlags: { checks: [] },
  /** RecoverCluster replaces the whole cluster. */
  recovery: { checks: [] },
  /** An operator has given up its region. Its agent has no view then: stopGivenUp.ts asks the other members itself. */
  regionGivenUp: { checks: [] },
  /** Its writes would be thrown away (duties/boot/fence.ts), so the quorum is no reason to keep it. */
  fenced: { checks: [] },
  /** The instance is being terminated, and leaveStep.ts lets it go, or store its data. */
  termination: { checks: [] },
} as const satisfies Record<string, StopRule>;

export type StopPurpose = keyof typeof purposes;

export const isStopPurpose = (purpose: string): purpose is StopPurpose => Object.hasOwn(purposes, purpose);

export interface StopRequest {
  readonly purpose: StopPurpose;
  readonly facts: StopFacts;
  /** What `status` shows beside the purpose. */
  readonly why?: string | undefined;
}

export function hasChecks(purpose: StopPurpose): boolean {
  return purposes[purpose].checks.length > 0;
}

/** Returns why the member must not stop for this purpose now; null if it may. */
export function whyNotStop(purpose: StopPurpose, facts: StopFacts): string | null {
  const { checks, exemptions = [] }: StopRule = purposes[purpose];
  if (checks.length === 0 || exemptions.some((applies) => applies(facts))) return null;
  const { members } = facts;
  if (members === null) return 'no other member reports that it is healthy, and the quorum may depend on this one';
  return checks.map((check) => check({ ...facts, members })).find((obstacle) => obstacle !== null) ?? null;
}

function listOtherVoters({ members, ownId }: ListedFacts): readonly KnownMember[] {
  return members.filter(({ id, isLearner }) => id !== ownId && !isLearner);
}

function whyQuorumNeedsIt({ ownId, members }: ListedFacts): string | null {
  return whyNotPause(ownId, members);
}

/** The only voter has no other way to restart than with an interruption. */
function whyOthersAreNoQuorum(facts: ListedFacts): string | null {
  return listOtherVoters(facts).length === 0 ? null : whyQuorumNeedsIt(facts);
}

/** Its drain would give the clients to members that are about to stop. */
export function whyClientsNeedIt(facts: ListedFacts): string | null {
  const others = listOtherVoters(facts);
  const areAllLeaving = others.length > 0 && others.every(({ name }) => facts.terminating?.includes(name));
  return areAllLeaving ? 'all other voters are being terminated' : null;
}

/**
 * A slow member can still answer reads in time, so the notes of the agents decide. Others may only have waited for this
 * member, but without a cause that was measured here, it is as likely that all are overloaded.
 */
function whyOthersAreSickToo({ ownId, members, diagnosis: own }: ListedFacts): string | null {
  const isInDoubt = ({ diagnosis, agentFault }: KnownMember): boolean =>
    agentFault === 'silent' || (isSick(own) ? isSick(diagnosis) : diagnosis !== undefined);
  const sound = members.map((member) => (isInDoubt(member) ? { ...member, healthy: false } : member));
  return canPause(ownId, sound) ? null : 'other members may be slow too';
}

function whyVoterIsDown(facts: ListedFacts): string | null {
  return describeUnhealthy(listOtherVoters(facts));
}

/** Returns null if all are healthy. */
export function describeUnhealthy(members: readonly KnownMember[]): string | null {
  const unhealthy = members.filter(({ healthy }) => !healthy);
  return unhealthy.length === 0 ? null : `not healthy: ${unhealthy.map(nameMember).join(', ')}`;
}

function whyOwnVoterIsDown(facts: ListedFacts): string | null {
  const down = selectOwnMembers(listOtherVoters(facts)).find(({ healthy }) => !healthy);
  return down === undefined ? null : `${down.name || down.id} is not healthy`;
}

function whyOwnMemberIsUnsound({ members }: ListedFacts): string | null {
  const unsound = selectOwnMembers(members).find(({ healthy, differs }) => !healthy || differs);
  return unsound === undefined ? null : `${unsound.name || unsound.id} is not healthy`;
}

/** The quorum would then depend on the wrong data, and a new member could copy it. */
function whyOtherDataDiffers(facts: ListedFacts): string | null {
  const odd = listOtherVoters(facts).find(({ differs }) => differs);
  return odd === undefined ? null : `${nameMember(odd)} holds different data`;
}

function whyLearnerIsListed({ members }: ListedFacts): string | null {
  const learner = members.find(({ isLearner }) => isLearner);
  return learner === undefined ? null : `${nameMember(learner)} is still a learner`;
}

function whyNotLeading({ members, ownId, leaderId }: ListedFacts): string | null {
  const own = members.find(({ id }) => id === ownId);
  return own !== undefined && own.id === leaderId ? null : `${own?.name ?? 'this instance'} no longer leads`;
}

function whyNotAtFullStrength({ members, terminating = [] }: ListedFacts): string | null {
  if (members.length < leastDrillMembers) return `the cluster has only ${members.length} members`;
  const reasons = members.flatMap((member) => {
    const weakness = describeWeakness(member, terminating);
    return weakness === null ? [] : [`${nameMember(member)} ${weakness}`];
  });
  return reasons.length === 0 ? null : reasons.join('; ');
}

function describeWeakness(member: KnownMember, terminating: readonly string[]): string | null {
  if (member.foreign) return 'is not an instance of this cluster';
  if (isNewMember(member)) return 'is not a voter yet';
  if (!member.healthy) return 'is not healthy';
  if (member.differs) return 'holds different data';
  if (member.instance !== 'live') return 'has no known instance';
  if (terminating.includes(member.name)) return 'is being terminated';
  if (member.agentFault === 'silent') return 'has an agent that hangs, has ended or does not reach DynamoDB';
  return member.agentFault === 'limited' ? 'has an agent that does not reach S3 or Route 53' : null;
}
