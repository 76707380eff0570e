/**
 * Judges the voters of a cluster in several regions that the status cannot see. They can be a quorum that takes writes
 * while the home region is cut off, so the status must neither call the cluster down nor advise a recovery. Pure.
 */
import { quorum } from '#model/rules/membership.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import { mayUnseenBeFarQuorum } from '../../../tasks/shared/decide/silence.ts';
import type { InstanceFacts, StatusFacts } from './facts.ts';

export function isAnyServing({ group }: Pick<StatusFacts, 'group'>): boolean {
  return group.instances.some(({ agent }) => agent?.answersReads);
}

/** EC2 may not answer either, and then reports no state. */
const mayRunUnseen = ({ agent, state = 'running', isTerminated }: InstanceFacts): boolean =>
  agent === null && state === 'running' && !isTerminated;

/** Returns whether no member is seen to serve, but the voters that did not answer could be a quorum. */
export function mayServeUnseen(facts: StatusFacts): boolean {
  const { regions, silent, silence, group } = facts;
  if (regions === undefined || isAnyServing(facts)) return false;
  if (silence?.mayBeQuorum) return true;
  const lists = group.instances.map(({ agent }) => agent?.member?.members ?? []).filter(({ length }) => length > 0);
  const homeNames = listHomeNames(facts);
  if (lists.length === 0) return regions === 'unknown' || mayUnseenBeQuorumByCount(facts, homeNames);
  const isUnseen = (name: string): boolean => {
    const instance = group.instances.find(({ instanceId }) => instanceId === name);
    return instance === undefined ? regions === 'unknown' || silent.length > 0 : mayRunUnseen(instance);
  };
  const names = lists.flat().map(({ name }) => name);
  return mayUnseenBeFarQuorum(lists, names.filter(isUnseen), homeNames);
}

/** Returns none if the home region is unknown, or does not answer. */
function listHomeNames({ regions = [], silent, group }: StatusFacts): readonly string[] {
  const home = regions === 'unknown' ? undefined : regions[0]?.region;
  if (home === undefined || silent.some(({ region }) => region === home)) return [];
  return group.instances.filter(({ zone }) => regionOfZone(zone) === home).map(({ instanceId }) => instanceId);
}

/** As `mayUnseenBeFarQuorum`, if no member lists the voters. */
function mayUnseenBeQuorumByCount(facts: StatusFacts, homeNames: readonly string[]): boolean {
  const unseen = facts.group.instances.filter(mayRunUnseen);
  const unlisted = countUnlisted(facts);
  const hasFar = unlisted > 0 || unseen.some(({ instanceId }) => !homeNames.includes(instanceId));
  return hasFar && unseen.length + unlisted >= quorum(countIntendedVoters(facts));
}

/** Returns the members that the settings intend in the silent regions of which no instance is known. */
function countUnlisted({ regions = [], silent, group }: StatusFacts): number {
  if (regions === 'unknown') return 0;
  return regions
    .filter(({ region }) => silent.some((one) => one.region === region))
    .filter(({ region }) => group.instances.every(({ zone }) => regionOfZone(zone) !== region))
    .reduce((sum, { members }) => sum + members, 0);
}

/** Returns the desired capacity of all regions, also of those that do not answer. */
function countIntendedVoters(facts: StatusFacts): number {
  return facts.group.desired + countUnlisted(facts);
}

/** Returns whether a cluster in several regions serves, or may do so unseen. */
export function mayHaveQuorum(facts: StatusFacts): boolean {
  return facts.regions !== undefined && (isAnyServing(facts) || mayServeUnseen(facts));
}

export const adviceOnUnseenVoters =
  'Run status with --region and each other region of the cluster, to see whether the members there serve';
