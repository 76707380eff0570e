/**
 * Removes problems that follow from others, so that a fault of the whole cluster is reported once instead of for each
 * member. Pure.
 */
import type { Heading } from '#model/reports/headings.ts';
import type { Problem } from '#model/reports/problems.ts';
import { listHealthReasons, type Reason, type ReasonCode } from '#model/reports/reasons.ts';
import { volumeFaultHeading } from '#model/rules/volumeFault.ts';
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

/** A heading, optionally limited to problems or reasons with one of the codes. */
type Consequence = Heading | readonly [heading: Heading, ...codes: ReasonCode[]];

const waitingForLock: readonly Consequence[] = [
  ['member-waiting-to-join', 'lockHeld'],
  ['member-leaving', 'lockHeld'],
];
const ofHaltedOperation: readonly Consequence[] = [
  ...waitingForLock,
  'processes-suspended',
  'dead-member',
  'surplus-members',
  'version-skew',
  'dns-differs',
];
/** Agents read the member list from etcd, and need etcd for all changes. */
const ofAgentsWithoutEtcd: readonly Consequence[] = [
  'member-waiting-to-join',
  'member-leaving',
  'member-missing',
  'quorum-at-risk',
  'dns-differs',
  'dns-unknown',
];
const ofNoLeader: readonly Consequence[] = [
  ['member-not-healthy', 'noLeader', 'noMemberList', 'requestFailed', 'authRejected', 'tlsFailed'],
  ...ofAgentsWithoutEtcd,
];
/** What the status reports if no agent sees a leader. */
const withoutLeader: readonly Consequence[] = ['no-leader', 'etcd-not-observed', ['archive-late', 'noLeader']];
/** The members of such a region are not visible, but may be running. */
const ofUnseenRegion: readonly Consequence[] = [
  'dead-member',
  'quorum-at-risk',
  'member-missing',
  'surplus-members',
  'dns-differs',
  'dns-unknown',
];
/** Consequences by the heading of their cause. */
const consequences: Readonly<Partial<Record<Cause, readonly Consequence[]>>> = {
  [atWork]: waitingForLock,
  [allCertificatesEnded]: [...withoutLeader, ...ofNoLeader],
  'certificates-not-renewed': [['member-not-healthy', 'tlsFailed', 'tlsRefused']],
  [noAgentReached]: ['no-leader', 'dns-differs', 'dns-unknown'],
  'lock-held': ofHaltedOperation,
  'upgrade-halted': ofHaltedOperation,
  'tls-migration-halted': ofHaltedOperation,
  'authority-rotation-halted': ofHaltedOperation,
  'recovery-halted': ofHaltedOperation,
  'regions-halted': ofHaltedOperation,
  'adoption-halted': ofHaltedOperation,
  'adoption-pending': ['member-missing'],
  [notCreated]: ['member-not-healthy', 'member-waiting-to-join'],
  'region-not-answering': ofUnseenRegion,
  [regionsUnknown]: ofUnseenRegion,
  'record-unreachable': [
    ['member-waiting-to-join', 'recordUnreachable'],
    ['member-leaving', 'recordUnreachable'],
    'dead-member',
    'processes-suspended',
    'dns-unknown',
  ],
  // Their advice would start the replaced cluster again.
  'cluster-replaced': [
    ...ofNoLeader,
    ...withoutLeader,
    'member-not-healthy',
    'quorum-permanently-lost',
    'all-members-lost',
    'cluster-dormant',
    'dead-member',
    'dns-not-ours',
  ],
  // `no-leader` stays beside it, because scripts have looked for that heading after such a loss.
  'all-members-lost': ofNoLeader,
  'no-leader': ofNoLeader,
  // The errors of the members stay: they show why the agents get no answer.
  'etcd-not-observed': [['member-not-healthy', 'noMemberList'], ...ofAgentsWithoutEtcd],
  'quorum-permanently-lost': [...ofNoLeader, ...withoutLeader, 'dead-member'],
  // etcd 3.5.36 answers no status without a user either, so the agents see no leader.
  // A cluster that was started from stored data counts as dormant until its agent can read.
  'agents-without-etcd-user': [...ofNoLeader, ...withoutLeader, ['cluster-dormant', 'resuming']],
  'no-space': [['member-not-healthy', 'alarm:NOSPACE'], 'database-near-quota'],
  'data-marked-as-corrupt': [['member-not-healthy', 'alarm:CORRUPT']],
};

/** In rising urgency. Agents without access cannot tell whether anything else about etcd is true. */
const firstOnes: readonly Heading[] = [
  'log-too-large',
  'agents-without-etcd-user',
  volumeFaultHeading,
  'quorum-needs-instances',
  'data-of-another-cluster',
  'cluster-replaced',
];

/** Removes the consequences of other problems. Problems that explain others come first, after `firstOnes`. */
export function withoutConsequences(symptoms: readonly Symptom[], known: readonly Cause[]): readonly Problem[] {
  const causes = [...new Set([...known, ...symptoms.map(({ heading }) => heading)])];
  const explaining = new Set<Cause>();
  const left = symptoms.flatMap((symptom): Problem[] => {
    const explained = (code: ReasonCode) => {
      const cause = causes.find((one) => explains(one, symptom.heading, code));
      if (cause !== undefined) explaining.add(cause);
      return cause !== undefined;
    };
    const { text, heading, code = 'other', reasons } = symptom;
    if (reasons === undefined) return explained(code) ? [] : [{ text, heading }];
    const own = reasons.filter((reason) => !explained(reason.code)).map((reason) => reason.text);
    return own.length === 0 ? [] : [{ text: `${text}: ${own.join('; ')}`, heading }];
  });
  const rank = ({ heading }: Problem) => firstOnes.indexOf(heading) * 2 + Number(explaining.has(heading));
  return left.toSorted((a, b) => rank(b) - rank(a));
}

function explains(cause: Cause, heading: Heading, code: ReasonCode): boolean {
  return (consequences[cause] ?? []).some((one) =>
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
      text: 'writes are refused: CORRUPT. etcd has marked data as corrupt, here or in the cluster that the data was restored from: run etcdctl alarm list',
      heading: 'data-marked-as-corrupt',
    },
  ],
];

export function faultsOfAll(agents: readonly Description[]): readonly Problem[] {
  const codes = agents.flatMap(({ health }) => listHealthReasons(health)).map(({ code }) => code);
  const found = listInReasons(agents).filter(([code]) => codes.includes(code));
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
