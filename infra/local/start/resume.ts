/** Waits for the members of an existing cluster after a restart. It starts no execution, and changes nothing. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Problem } from '#model/reports/problems.ts';
import { type Outputs, useLocalAws } from '../../cli/shared/outputs.ts';
import type { StatusFacts } from '../../cli/status/facts.ts';
import { operating, problemsOf } from '../../cli/status/problems.ts';
import { readStatus } from '../../cli/status/read.ts';
import { describeService, type Voter } from '../../cli/status/service.ts';
import type { LocalAws } from '../aws/localAws.ts';

/** What a start waits for, and for how many milliseconds. Some states last, such as a member behind a cut link. */
const limitsMs = {
  'Waiting for a quorum': 120_000,
  'Waiting for the other members, and for their DNS records': 30_000,
  // With a load balancer, each member drains for 2 minutes.
  'Waiting for members to join or leave': 15 * 60_000,
} as const;

type Wait = keyof typeof limitsMs;

export function readLocalStatus({ endpoint, context, credentials }: LocalAws, outputs: Outputs): Promise<StatusFacts> {
  useLocalAws(endpoint, context.region, credentials);
  return readStatus(outputs, { isBrief: true });
}

/**
 * Returns the status once all members serve, or once a wait has reached its limit.
 * @param isResized whether this start has changed the number of members
 */
export async function awaitMembers(
  read: () => Promise<StatusFacts>,
  isResized: boolean,
  print: (line: string) => void,
): Promise<StatusFacts> {
  const deadlines = new Map<Wait, number>();
  for (; ; await sleep(1_000)) {
    const facts = await read();
    const wait = decideWait(facts, isResized);
    if (wait === null) return facts;
    if (!deadlines.has(wait)) print(wait);
    const deadline = deadlines.get(wait) ?? performance.now() + limitsMs[wait];
    if (performance.now() > deadline) return facts;
    deadlines.set(wait, deadline);
  }
}

/** Returns null if no wait would improve the status. */
function decideWait(facts: StatusFacts, isResized: boolean): Wait | null {
  const { serves, voters } = describeService(facts);
  const { desired } = facts.group;
  const instances = facts.group.instances.filter(({ isTerminated }) => !isTerminated);
  if (desired === 0 && instances.length === 0) return null;
  if (!serves) return 'Waiting for a quorum';
  if (isResized && (voters.length !== desired || instances.length !== desired))
    return 'Waiting for members to join or leave';
  const isHealthy = ({ name }: Voter): boolean =>
    instances.every(({ instanceId, agent }) => instanceId !== name || agent?.health.verdict === 'healthy');
  const isSettled = voters.every(isHealthy) && (operating(facts) || problemsOf(facts).every(needsOperator));
  return isSettled ? null : 'Waiting for the other members, and for their DNS records';
}

/** Other problems can come from the stop, and end by themselves. */
function needsOperator({ heading }: Problem): boolean {
  return heading.endsWith('-halted') || ['lock-held', 'version-skew', 'adoption-pending'].includes(heading);
}
