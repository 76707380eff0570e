/**
 * Removes problems that follow from others, so that a fault of the whole cluster is reported once instead of for each
 * member. Pure.
 */
import {
  type Consequence,
  codes,
  type Heading,
  ofNoLeader,
  ofUnseenRegion,
  waitingForLock,
  withoutLeader,
} from '#model/reports/codes.ts';
import type { Problem } from '#model/reports/problems.ts';
import { listHealthReasons, type Reason, type ReasonCode } from '#model/reports/reasons.ts';
import { toRun } from '#model/reports/wayOut.ts';
import type { Description } from '../../../../agent/protocol.ts';
import { describeFullDatabase } from './databases.ts';

/** A problem before its consequences are removed. */
export interface Symptom extends Problem {
  /** Reasons why a member is not healthy, if `text` does not contain them. Each may have another cause. */
  readonly reasons?: readonly Reason[];
}

/** Represents a running operation that holds the lock. Waiting for it is not a problem. */
export const atWork = 'operation at work';

/** Represents a status without any agent's answer, in which the state of the members is unknown. */
export const noAgentReached = 'no agent reached';

/** Represents expired certificates on every member, which then rejects new connections. */
export const allCertificatesEnded = 'certificates ended';

/** Represents a cluster in several regions whose settings could not be read, so that only the home region is seen. */
export const regionsUnknown = 'regions unknown';

/** Represents a cluster that is not marked as created, so that no agent repairs it. */
export const notCreated = 'not created';

export type Cause =
  | Heading
  | typeof notCreated
  | typeof regionsUnknown
  | typeof atWork
  | typeof noAgentReached
  | typeof allCertificatesEnded;

/** The consequences of the causes that are no problems. The table of codes has those of the others. */
const consequences: Readonly<Partial<Record<Cause, readonly Consequence[]>>> = {
  [atWork]: waitingForLock,
  [allCertificatesEnded]: [...withoutLeader, ...ofNoLeader],
  [noAgentReached]: ['no-leader', 'dns-differs', 'dns-unknown'],
  [notCreated]: ['member-not-healthy', 'member-waiting-to-join'],
  [regionsUnknown]: ofUnseenRegion,
};

/** Removes the consequences of other problems. Problems that explain others come first, after the urgent ones. */
export function withoutConsequences(symptoms: readonly Symptom[], known: readonly Cause[]): readonly Problem[] {
  const causes = [...new Set([...known, ...symptoms.map(({ heading }) => heading)])];
  const explaining = new Set<Cause>();
  const left = symptoms.flatMap((symptom): Problem[] => {
    const explained = (code: ReasonCode) => {
      const cause = causes.find((one) => explains(one, symptom.heading, code));
      if (cause !== undefined) explaining.add(cause);
      return cause !== undefined;
    };
    const { code = 'other', cause: _, reasons, ...problem } = symptom;
    if (reasons === undefined) return explained(code) ? [] : [problem];
    const own = reasons.filter((reason) => !explained(reason.code)).map((reason) => reason.text);
    return own.length === 0 ? [] : [{ ...problem, text: `${problem.text}: ${own.join('; ')}` }];
  });
  const rank = ({ heading }: Problem) => (codes.get(heading)?.urgency ?? 0) * 2 + Number(explaining.has(heading));
  return left.toSorted((a, b) => rank(b) - rank(a));
}

function explains(cause: Cause, heading: Heading, code: ReasonCode): boolean {
  return (consequences[cause] ?? codes.get(cause)?.explains ?? []).some((one) =>
    typeof one === 'string' ? one === heading : one[0] === heading && one.includes(code),
  );
}

/**
 * Faults of the whole cluster that appear in the reasons of each member. Used if the leader's agent does not report
 * them.
 */
const listInReasons = (agents: readonly Description[]): readonly (readonly [code: ReasonCode, problem: Problem])[] => [
  ['alarm:NOSPACE', { text: describeFullDatabase(agents), heading: 'no-space' }],
  [
    'alarm:CORRUPT',
    {
      text: 'writes are refused: CORRUPT. etcd has marked data as corrupt, here or in the cluster that the data was restored from',
      heading: 'data-marked-as-corrupt',
      ways: [toRun('see which members have the alarm', 'etcdctl', 'alarm', 'list')],
    },
  ],
];

export function faultsOfAll(agents: readonly Description[]): readonly Problem[] {
  const reported = agents.flatMap(({ health }) => listHealthReasons(health)).map(({ code }) => code);
  const found = listInReasons(agents).filter(([code]) => reported.includes(code));
  return [...found.map(([, problem]) => problem), ...agents.flatMap(ofUnreadRecord)];
}

/** If the leader's agent cannot read the record, it repairs nothing, and new instances wait. */
function ofUnreadRecord({ housekeeping }: Description): Problem[] {
  if (housekeeping?.paused == null) return [];
  const { paused, code } = housekeeping;
  if (code !== 'recordUnreachable') return [];
  return [
    { text: `the agents repair nothing while DynamoDB does not answer: ${paused}`, heading: 'record-unreachable' },
  ];
}
