/**
 * Finds the members that lack the raft snapshot that a hop requires. A successor can receive the leader's whole log,
 * with entries on which the next minor panics. Pure.
 */

import { chooseLadderSnapshotCount, getHopFacts } from '#model/versions/hops.ts';
import { parseMinor } from '#model/versions/versions.ts';
import type { Hop, HopMember } from '../tasks.ts';
import { plainHop } from './hop.ts';
import { needsSnapshotFirst } from './ladder.ts';
import { buildLadderFacts, type UpgradeFacts } from './upgradeFacts.ts';

/** Returns each such member with the restart after which it takes that snapshot. */
export function listUnprepared(facts: UpgradeFacts, { kind, from, to }: Hop): readonly HopMember[] {
  const [minor, next] = [parseMinor(from), parseMinor(to)];
  if (kind !== 'minor' || minor === null || next === null) return [];
  const hasV2Entries = facts.upgrade?.v2Keys === 'deleted' && getHopFacts(next).emptyV2Store !== undefined;
  return facts.surveys.flatMap((member) => {
    const { instanceId, survey } = member;
    const version = survey?.description.etcd.version ?? null;
    if (survey === null || version === null || parseMinor(version) !== minor) return [];
    const own = buildLadderFacts({ ...facts, surveys: [member] }, { action: 'resume', v2Keys: 'keep' });
    // The hop that deleted the v2 keys has left its members with a low count.
    if (!needsSnapshotFirst(own, minor, next) && !(hasV2Entries && survey.snapshotCount === 0)) return [];
    const snapshotCount = survey.snapshotCount || chooseLadderSnapshotCount(survey.dataBytes);
    const hop = { ...plainHop('restart', version, version), snapshotCount, raftSnapshot: true, v2Api: survey.v2Api };
    return [{ member: instanceId, hop }];
  });
}
