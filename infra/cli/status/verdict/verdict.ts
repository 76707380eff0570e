/** Sums up the status in one line, for the terminal and the page. Pure. */

import type { Heading } from '#model/reports/headings.ts';
import type { Problem } from '#model/reports/problems.ts';
import type { Direction } from '../../../../tasks/upgrade/decide/direction.ts';
import { countText } from '../../shared/text.ts';
import type { Warning } from '../facts.ts';
import { titleOfProblem, titleOfWarning } from './titles.ts';

export interface Verdict {
  /** `healthy` exactly if clients are served and there is no problem. */
  readonly level: 'healthy' | 'changing' | 'starting' | 'degraded' | 'down' | 'unknown';
  /** The level for a reader, such as `Degraded`. */
  readonly word: string;
  /** Continues the word and a colon. Its first clause says whether clients are served. */
  readonly text: string;
}

export interface VerdictFacts {
  /** Null: unknown. */
  readonly serves: boolean | null;
  readonly voters: readonly { readonly state: string }[];
  /** The most urgent first. */
  readonly problems: readonly Problem[];
  readonly warnings?: readonly Warning[];
  /** The purpose of the lock, while its holder runs. */
  readonly operation?: string | undefined;
  /** Of that operation, if it changes the release. */
  readonly direction?: Direction | undefined;
  /** Whether the instances wait for their first adoption. */
  readonly awaitsAdoption?: boolean;
}

const words: Readonly<Record<Verdict['level'], string>> = {
  healthy: 'Healthy',
  changing: 'Changing',
  starting: 'Not ready',
  degraded: 'Degraded',
  down: 'Down',
  unknown: 'Unknown',
};

/** What the status also reports while an operation restarts, adds or removes a member. */
export const signsOfChange: readonly Heading[] = [
  'adoption-pending',
  'instance-not-reachable',
  'instances-missing',
  'member-leaving',
  'member-missing',
  'member-not-healthy',
  'member-waiting-to-join',
  'quorum-at-risk',
  'surplus-members',
];

export function judgeVerdict(facts: VerdictFacts): Verdict {
  const level = judgeLevel(facts);
  const sentences = [describeServing(facts), ...describeOperation(facts), describeFindings(facts)];
  return { level, word: words[level], text: `${sentences.join('. ')}.` };
}

function judgeLevel(facts: VerdictFacts): Verdict['level'] {
  const { serves, problems, awaitsAdoption } = facts;
  if (awaitsAdoption || problems.some(({ heading }) => heading === 'bootstrap-failed')) return 'starting';
  if (serves === null) return 'unknown';
  if (!serves) return 'down';
  if (problems.length === 0) return 'healthy';
  return isPlannedChange(facts) ? 'changing' : 'degraded';
}

/** A drill causes a real failure, and a recovery follows one. A member that restarts leaves the cluster weaker too. */
function isPlannedChange({ operation, voters, problems }: VerdictFacts): boolean {
  if (operation === undefined || ['Drill', 'RecoverCluster'].includes(operation)) return false;
  return (
    voters.every(({ state }) => state === 'up') && problems.every(({ heading }) => signsOfChange.includes(heading))
  );
}

/** etcd's alarms, under which a cluster with a leader refuses writes. */
const refusingWrites: readonly Heading[] = ['no-space', 'data-marked-as-corrupt'];

function describeClients({ serves, problems }: VerdictFacts): string {
  if (serves === null) return 'it is not known whether clients are served';
  if (!serves) return 'clients are not served';
  const isReadOnly = problems.some(({ heading }) => refusingWrites.includes(heading));
  return isReadOnly ? 'clients can read, but their writes fail' : 'clients are served';
}

function describeServing(facts: VerdictFacts): string {
  const { voters, awaitsAdoption } = facts;
  if (awaitsAdoption) return 'clients are not served by the new instances yet';
  const serving = describeClients(facts);
  if (voters.length === 0) return serving;
  const count = (state: string): number => voters.filter((voter) => voter.state === state).length;
  const unknown = count('unknown') === 0 ? '' : `, ${count('unknown')} unknown`;
  return `${serving}, ${count('up')} of ${countText(voters.length, 'voter')} up${unknown}`;
}

/** RollingUpgrade also goes back, which its name hides. */
function describeOperation({ operation, direction = 'upgrade' }: VerdictFacts): readonly string[] {
  if (operation === undefined) return [];
  return [`${direction === 'upgrade' ? operation : `A ${direction}`} is running`];
}

function describeFindings({ problems, warnings = [] }: VerdictFacts): string {
  const [first, ...others] = problems;
  const more = others.length === 0 ? '' : `, and ${countText(others.length, 'more problem')}`;
  if (first !== undefined) return `${titleOfProblem(first)}${more}`;
  const [warning, ...further] = warnings;
  if (warning === undefined) return 'No problems';
  return `No problems. Warning: ${titleOfWarning(warning)}${further.length === 0 ? '' : `, and ${further.length} more`}`;
}
