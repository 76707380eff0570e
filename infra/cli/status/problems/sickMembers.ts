/** Reports the diagnoses of the agents. Pure. */

import type { Heading } from '#model/reports/codes.ts';
import { describeDiagnosis } from '#model/reports/diagnosisText.ts';
import type { Problem } from '#model/reports/problems.ts';
import type { Assessment } from '#model/rules/assessment.ts';
import { type Diagnosis, isSick } from '#model/rules/diagnosis.ts';
import type { Description } from '../../../../agent/protocol.ts';
import { type GroupFacts, type StatusFacts, toWarning, type Warning } from '../facts.ts';
import { mergeProblems } from './agentProblems.ts';

const listAgents = ({ instances }: GroupFacts): readonly Description[] => instances.flatMap(({ agent }) => agent ?? []);

export const slowCluster: Problem = {
  text: 'the cluster is slow: most members work, but miss the deadline of their health checks. The agents restart none of them',
  heading: 'slow-requests',
};

function chooseHeading({ condition, cause, isLoaded }: Diagnosis): Heading {
  if (isLoaded) return 'slow-requests';
  if (condition === 'hung') return 'member-hung';
  if (cause === 'disk') return 'slow-disk';
  return cause === 'network' ? 'slow-network' : 'slow-requests';
}

/** The agents themselves report a member that is cut off or damaged. */
function describeHungAndSlow(agents: readonly Description[]): Problem[] {
  return mergeProblems(
    agents.flatMap(({ instanceId, diagnosis }) =>
      diagnosis?.condition === 'hung' || diagnosis?.condition === 'slow'
        ? {
            text: describeDiagnosis(instanceId, diagnosis),
            heading: chooseHeading(diagnosis),
            member: instanceId,
            cause: diagnosis.cause,
          }
        : [],
    ),
  );
}

export function ofSickMembers(group: GroupFacts): Problem[] {
  return describeHungAndSlow(listAgents(group).filter(({ answersReads }) => !answersReads));
}

/** A member that passes its health check is no problem, however slow it is. */
export function warnOfSlowMembers({ group }: StatusFacts): readonly Warning[] {
  const slow = listAgents(group).filter(({ answersReads, diagnosis }) => answersReads && isSick(diagnosis));
  return describeHungAndSlow(slow).map((found) => toWarning(found.heading, found));
}

/** A replacement needs a quorum, so no agent and no rotation can repair these members. */
export function ofDamagedMajority(group: GroupFacts, { couldBeQuorum }: Assessment): Problem[] {
  const names = listAgents(group)
    .filter(
      ({ diagnosis, answersReads }) =>
        !answersReads &&
        (diagnosis?.condition === 'damaged' || (diagnosis?.condition === 'hung' && diagnosis.cause === 'disk')),
    )
    .map(({ instanceId }) => instanceId);
  if (names.length === 0 || couldBeQuorum(({ id }) => !names.includes(id))) return [];
  const text = `the data of ${names.join(', ')} cannot be used, and no quorum is left to replace it. Check whether the volumes can work again`;
  return [{ text, heading: 'no-leader' }];
}
