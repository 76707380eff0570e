/** Waits for the members of an existing cluster after a restart. It starts no execution, and changes nothing. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { AdoptionPhase } from '#model/record/adoption.ts';
import type { Problem } from '#model/reports/problems.ts';
import { isBootstrapFinished } from '#model/rules/bootstrap.ts';
import { type Outputs, useLocalAws } from '../../cli/shared/outputs.ts';
import type { StatusFacts } from '../../cli/status/facts.ts';
import { operating, problemsOf } from '../../cli/status/problems/findProblems.ts';
import { readStatus } from '../../cli/status/read/readStatus.ts';
import { describeService, type Voter } from '../../cli/status/verdict/clientService.ts';
import { verdictOf } from '../../cli/status/verdict/summarizeStatus.ts';
import { judgeVerdict, type Verdict } from '../../cli/status/verdict/verdict.ts';
import type { LocalAws } from '../aws/localAws.ts';
import { readLocalItem } from './bootstrap.ts';

/** What a start waits for, and for how many milliseconds. Some states last, such as a member behind a cut link. */
const limitsMs = {
  'Waiting for a quorum': 120_000,
  'Waiting for the other members, and for their DNS records': 30_000,
  // With a load balancer, each member drains for 2 minutes.
  'Waiting for members to join or leave': 15 * 60_000,
} as const;

type Wait = keyof typeof limitsMs;

/** Returns from the table whether the cluster was created, and the phase of its adoption. */
export async function readCreation(
  localAws: LocalAws,
  outputs: Outputs,
): Promise<{ readonly isCreated: boolean; readonly adoption: AdoptionPhase | 'none' }> {
  const [bootstrap, adoption] = await Promise.all([
    readLocalItem(localAws, outputs, 'bootstrap'),
    readLocalItem(localAws, outputs, 'adoption'),
  ]);
  return { isCreated: isBootstrapFinished(bootstrap), adoption: adoption?.phase ?? 'none' };
}

/**
 * Returns the verdict of the status once all members serve, or once a wait has reached its limit.
 * @param isResized whether this start has changed the number of members
 */
export async function awaitMembers(
  { endpoint, context, credentials }: LocalAws,
  outputs: Outputs,
  isResized: boolean,
  print: (line: string) => void,
): Promise<Verdict> {
  useLocalAws(endpoint, context.region, credentials);
  const deadlines = new Map<Wait, number>();
  for (; ; await sleep(1_000)) {
    const { wait, verdict } = await judgeStatus(outputs, isResized);
    if (wait === null) return verdict;
    if (!deadlines.has(wait)) print(wait);
    const deadline = deadlines.get(wait) ?? performance.now() + limitsMs[wait];
    if (performance.now() > deadline) return verdict;
    deadlines.set(wait, deadline);
  }
}

/** A status that cannot be read must not stop the members. */
async function judgeStatus(outputs: Outputs, isResized: boolean): Promise<{ wait: Wait | null; verdict: Verdict }> {
  try {
    const facts = await readStatus(outputs, { isBrief: true });
    // Its warnings would include the names that a local cluster does not advertise.
    return { wait: decideWait(facts, isResized), verdict: verdictOf(facts, problemsOf(facts), []) };
  } catch (error) {
    const problem: Problem = { text: (error as Error).message, heading: 'aws-service-not-answering' };
    return { wait: 'Waiting for a quorum', verdict: judgeVerdict({ serves: null, voters: [], problems: [problem] }) };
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
