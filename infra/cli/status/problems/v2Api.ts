/** Reports a v2 API that an unfinished upgrade has left off. The operator may want that, so it is no problem. Pure. */

import type { WayOut } from '#model/reports/wayOut.ts';
import { listReports } from '../../../../tasks/cluster/decide/instanceFacts.ts';
import { buildV2Return, findReleaseWithoutV2Api } from '../../../../tasks/upgrade/decide/v2Api.ts';
import { type StatusFacts, toWarning, type Warning } from '../facts.ts';

/** While an upgrade holds the lock, its own ways out cover the v2 API. */
export function listWaysToV2Api(facts: StatusFacts): readonly WayOut[] {
  const { upgrade, lock } = facts;
  if (upgrade?.endedAt === undefined || lock?.holder !== undefined) return [];
  const release = findReleaseWithoutV2Api(upgrade, listReports(facts));
  return release === null ? [] : [buildV2Return(release)];
}

export function warnOfV2Api(facts: StatusFacts): readonly Warning[] {
  return listWaysToV2Api(facts).map((way) =>
    toWarning('v2-api-off', {
      text: `the v2 API is off, because the unfinished upgrade of ${facts.upgrade?.beganAt} has turned it off. Its clients fail`,
      ways: [way],
    }),
  );
}
