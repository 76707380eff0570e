/** Shares the answers of EC2 and Auto Scaling among all readers of an agent. model/rules/regionReads.ts decides their age. */

import { isDeepStrictEqual } from 'node:util';
import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import {
  type Due,
  decideReadAfter,
  decideReadBefore,
  hasNewDoubt,
  isFresh,
  type LastRead,
  type Need,
  noSigns,
  type Signs,
} from '#model/rules/regionReads.ts';
import type { AgentBasics } from '../basics.ts';
import { createRegionViews, listRegions, type RegionView } from './regionViews.ts';

/** The answers for one view. */
export interface Reading {
  readonly regions: readonly RegionView[];
  /** When the instances were requested, in milliseconds of the monotonic clock. */
  readonly atMs: number;
  /** Whether they were requested for this view, or a moment before it. */
  readonly isFresh: boolean;
  /**
   * Returns the answers that these signs require.
   * @throws Error as `ReadRegions`
   */
  after(signs: Signs): Promise<Reading>;
  /** Records the signs that fresh answers have explained, so that they cause no further read. */
  note(signs: Signs): void;
}

/** @throws Error if a read is due, and this agent's own region does not answer. Older answers are not returned then */
export type ReadRegions = (settings: ClusterSettings, need: Need) => Promise<Reading>;

interface Answers extends LastRead {
  /** The names of the group and of the regions. */
  readonly question: string;
  readonly regions: readonly RegionView[];
}

export function shareRegions(basics: AgentBasics): ReadRegions {
  const { identity, clock } = basics;
  const viewRegions = createRegionViews(basics);
  let last: Answers | null = null;
  let pending: Promise<Answers> | null = null;

  async function request(settings: ClusterSettings, question: string, kept: Answers | null): Promise<Answers> {
    const atMs = clock.monotonicMs();
    const regions = await viewRegions(settings, kept?.regions);
    last = {
      question,
      regions,
      instancesAtMs: kept?.instancesAtMs ?? atMs,
      groupsAtMs: atMs,
      changedAtMs: last !== null && isDeepStrictEqual(last.regions, regions) ? last.changedAtMs : atMs,
      doubtedAtMs: last?.doubtedAtMs ?? Number.NEGATIVE_INFINITY,
      signs: last?.signs ?? noSigns,
    };
    return last;
  }

  /** One request at a time: its answer is often enough for the readers that have waited for it. */
  async function getAnswers(settings: ClusterSettings, decideRead: (known: LastRead) => Due): Promise<Answers> {
    const question = `${settings.groupName} ${listRegions(settings, identity.region)}`;
    for (;;) {
      const known = last?.question === question ? last : null;
      const due = known === null ? 'instances' : decideRead(known);
      if (known !== null && due === 'nothing') return known;
      if (pending === null) {
        pending = request(settings, question, due === 'groups' ? known : null).finally(() => {
          pending = null;
        });
        return pending;
      }
      await pending;
    }
  }

  function note(signs: Signs, { instancesAtMs, groupsAtMs }: Answers, beganAtMs: number): void {
    if (last?.groupsAtMs !== groupsAtMs || !isFresh(groupsAtMs, beganAtMs)) return;
    const doubts = isFresh(instancesAtMs, beganAtMs) ? signs.doubts : last.signs.doubts;
    const explained = { ...signs, doubts };
    if (hasNewDoubt(last.signs, explained)) last = { ...last, changedAtMs: instancesAtMs, doubtedAtMs: instancesAtMs };
    last = { ...last, signs: explained };
  }

  return async (settings, need) => {
    const beganAtMs = clock.monotonicMs();
    const toReading = (known: Answers): Reading => ({
      regions: known.regions,
      atMs: known.instancesAtMs,
      isFresh: isFresh(known.instancesAtMs, beganAtMs),
      after: (signs) =>
        getAnswers(settings, (latest) => decideReadAfter(need, latest, signs, beganAtMs, clock.monotonicMs())).then(
          toReading,
        ),
      note: (signs) => note(signs, known, beganAtMs),
    });
    return toReading(await getAnswers(settings, (known) => decideReadBefore(need, known, beganAtMs)));
  };
}
