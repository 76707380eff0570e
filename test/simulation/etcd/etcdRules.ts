/** Membership changes that etcd rejects, by version (etcdserver: mayAddMember, mayRemoveMember, promoteMember). */
import { quorum } from '#model/rules/membership.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { compareVersions } from '#model/versions/versions.ts';

export interface ConfigMember {
  /** Lower-case hex. */
  readonly id: string;
  /** Empty until the member has started. */
  readonly name: string;
  readonly peerUrl: string;
  readonly learner: boolean;
}

export type Change =
  | { readonly kind: 'add'; readonly peerUrl: string; readonly learner: boolean }
  | { readonly kind: 'remove'; readonly id: string }
  | { readonly kind: 'update'; readonly id: string; readonly peerUrl: string }
  | { readonly kind: 'promote'; readonly id: string };

export interface RuleFacts {
  readonly version: string;
  readonly members: readonly ConfigMember[];
  /** Whether a member has been connected for the 5 s of etcd's HealthInterval. */
  readonly connectedFor5s: (member: ConfigMember) => boolean;
  readonly connected: (member: ConfigMember) => boolean;
  readonly inSync: (member: ConfigMember) => boolean;
}

export function refusal(change: Change, facts: RuleFacts): string | null {
  switch (change.kind) {
    case 'add':
      return addRefusal(change, facts);
    case 'remove':
      return removeRefusal(change.id, facts);
    case 'update':
      return updateRefusal(change, facts);
    case 'promote':
      return promoteRefusal(change.id, facts);
  }
}

/**
 * These releases wait until TCP gives up: `NewTimeoutTransport` sets `Dial`, which Go ignores beside `DialContext`
 * (etcd: client/pkg/transport; measured with 3.5.36). The next patch of each minor corrects that.
 */
const releasesWithoutPeerTimeout = [
  { first: '3.5.0', last: '3.5.36' },
  { first: '3.6.0', last: '3.6.17' },
  { first: '3.7.0', last: '3.7.4' },
];

/** Returns whether a member closes the connection to a peer that has been silent for 5 s. */
export function noticesSilence(version: string): boolean {
  return !releasesWithoutPeerTimeout.some(
    ({ first, last }) => compareVersions(version, first) >= 0 && compareVersions(version, last) <= 0,
  );
}

function addRefusal({ peerUrl, learner }: { peerUrl: string; learner: boolean }, facts: RuleFacts): string | null {
  const { members, version } = facts;
  if (members.some((member) => member.peerUrl === peerUrl)) return 'etcdserver: Peer URLs already exists';
  if (learner && members.some((member) => member.learner)) return 'etcdserver: too many learner members in cluster';
  if (!getMinorFacts(version).strictReconfigCheck) return null;
  const voters = members.filter((member) => !member.learner);
  const started = voters.filter(({ name }) => name !== '').length;
  if (!learner && !(started === 1 && voters.length === 1) && started < quorum(voters.length + 1))
    return 'etcdserver: re-configuration failed due to not enough started members';
  if (compareVersions(version, '3.1.0') < 0) return null;
  const connected = voters.filter(facts.connectedFor5s).length;
  // Later releases count the new member as a voter that is down, also a learner
  // (isConnectedToQuorumAfterAddingNewMemberSince).
  const enough = needsAllVoters(version) || voters.length === 1 ? voters.length : quorum(voters.length + 1);
  return connected < enough ? 'etcdserver: unhealthy cluster' : null;
}

/** etcd #21640: some releases reject adds of any kind while a voter is not connected. */
function needsAllVoters(version: string): boolean {
  if (compareVersions(version, '3.6.0') >= 0) return compareVersions(version, '3.6.11') < 0;
  return compareVersions(version, '3.5.30') < 0;
}

function removeRefusal(id: string, facts: RuleFacts): string | null {
  const { members, version } = facts;
  const member = members.find((one) => one.id === id);
  if (member === undefined) return 'etcdserver: member not found';
  if (member.learner || !getMinorFacts(version).strictReconfigCheck) return null;
  const left = members.filter((one) => !one.learner && one.id !== id);
  const started = left.filter(({ name }) => name !== '').length;
  if (left.length === 0 || started < quorum(left.length))
    return 'etcdserver: re-configuration failed due to not enough started members';
  if (compareVersions(version, '3.1.0') < 0 || !facts.connected(member)) return null;
  const active = members.filter((one) => !one.learner && facts.connectedFor5s(one)).length;
  return active - 1 < quorum(left.length) ? 'etcdserver: unhealthy cluster' : null;
}

function updateRefusal({ id, peerUrl }: { id: string; peerUrl: string }, { members }: RuleFacts): string | null {
  if (!members.some((one) => one.id === id)) return 'etcdserver: member not found';
  const isTaken = members.some((one) => one.id !== id && one.peerUrl === peerUrl);
  return isTaken ? 'etcdserver: Peer URLs already exists' : null;
}

function promoteRefusal(id: string, { members, inSync }: RuleFacts): string | null {
  const member = members.find((one) => one.id === id);
  if (member === undefined) return 'etcdserver: member not found';
  if (!member.learner) return 'etcdserver: can only promote a learner member';
  if (!inSync(member)) return 'etcdserver: can only promote a learner member which is in sync with leader';
  return null;
}
