/** The verdict of `status`, and the one failure that only the page knows. Pure. */

import type { Heading } from '#model/reports/codes.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import { judgeVerdict } from '../../cli/status/verdict/verdict.ts';
import { isOutage } from '../links/places.ts';
import { type Link, paceBetween } from '../links/rules.ts';
import type { ClusterHealth, MemberView, UpkeepView } from './views.ts';

/** The runbook has no such section: only a local cluster has these cuts. */
export const clientsCutOff = 'clients-cut-off' as Heading;

export function clusterHealth({ lock, ...upkeep }: UpkeepView): ClusterHealth {
  const operation = lock?.held?.status === 'RUNNING' ? lock.held.purpose : undefined;
  const { level, word, text } = judgeVerdict({ ...upkeep, operation });
  return { verdict: level, word, summary: text };
}

/** Adds the cuts between members and the clients on this machine, which no agent can see. */
export function withClientCuts(upkeep: UpkeepView, members: readonly MemberView[], links: readonly Link[]): UpkeepView {
  const cuts = links.filter((link) => !isOutage(link));
  const isCutOff = ({ instanceId, zone }: MemberView): boolean => {
    const region = regionOfZone(zone) ?? '';
    // Such a client counts as one in the region of its member.
    const client = { region, instance: null };
    const member = { region, instance: { instanceId, zone } };
    return paceBetween(cuts, client, member).cut || paceBetween(cuts, member, client).cut;
  };
  const cutOff = members.filter(isCutOff).map(({ instanceId }) => instanceId);
  if (cutOff.length === 0) return upkeep;
  const text = `the clients on this machine cannot reach ${cutOff.join(', ')}, because a link is cut. Reconnect that link`;
  return {
    ...upkeep,
    serves: cutOff.length === members.length ? false : upkeep.serves,
    problems: [{ text, heading: clientsCutOff }, ...upkeep.problems],
  };
}
