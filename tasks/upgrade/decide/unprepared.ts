/**
 * Finds the members that lack the raft snapshot that a hop requires, or serve the v2 API that it forbids. A successor can
 * receive the leader's whole log, with entries on which the next minor panics. Pure.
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
  const forbidsV2 = getHopFacts(next).v2ApiOff !== undefined;
  const hasV2Entries = forbidsV2 && (facts.upgrade?.hadV2Api !== undefined || facts.upgrade?.v2Keys === 'deleted');
  return facts.surveys.flatMap((member) => {
    const { instanceId, survey } = member;
    const version = survey?.description.etcd.version ?? null;
    if (survey === null || version === null || parseMinor(version) !== minor) return [];
    const own = buildLadderFacts({ ...facts, surveys: [member] }, { action: 'resume', v2Keys: 'keep' });
    // The hop that turned the v2 API off has left its members with a low count.
    const lacksSnapshot = needsSnapshotFirst(own, minor, next) || (hasV2Entries && survey.snapshotCount === 0);
    // Release 2.0 began the hop to 3.6 with the v2 API on.
    if (!lacksSnapshot && !(forbidsV2 && survey.v2Api)) return [];
    const v2Api = survey.v2Api && !forbidsV2;
    const snapshotCount = survey.snapshotCount || chooseLadderSnapshotCount(survey.dataBytes);
    const hop = { ...plainHop('restart', version, version), snapshotCount, raftSnapshot: true, v2Api };
    return [{ member: instanceId, hop }];
  });
}
