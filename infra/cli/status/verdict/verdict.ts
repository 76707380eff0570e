/** Sums up the status in one line, for the terminal and the page. Pure. */

import { codes, type Effect, getTitle } from '#model/reports/codes.ts';
import type { Problem } from '#model/reports/problems.ts';
import type { Direction } from '../../../../tasks/upgrade/decide/direction.ts';
import { countText } from '../../shared/text.ts';
import type { Warning } from '../facts.ts';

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
  /** Those of the cluster that fire. They are minutes behind it, so they do not change the level. */
  readonly alarms?: readonly { readonly id: string }[] | undefined;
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
export const signsOfChange = [...codes].flatMap(([code, { isSignOfChange }]) => (isSignOfChange ? code : []));

export function judgeVerdict(facts: VerdictFacts): Verdict {
  const level = judgeLevel(facts);
  const sentences = [describeServing(facts), ...describeOperation(facts), describeFindings(facts)];
  return { level, word: words[level], text: `${sentences.join('. ')}.` };
}

function judgeLevel(facts: VerdictFacts): Verdict['level'] {
  const { serves, problems, awaitsAdoption } = facts;
  if (awaitsAdoption || problems.some(({ heading }) => heading === 'bootstrap-failed')) return 'starting';
  if (serves === null) return 'unknown';
  if (!serves || listWithEffect(facts, 'endpointsFail').some(({ isPartial }) => !isPartial)) return 'down';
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

function listWithEffect({ problems }: VerdictFacts, effect: Effect): readonly Problem[] {
  return problems.filter(({ heading }) => codes.get(heading)?.effect === effect);
}

function describeClients(facts: VerdictFacts): string {
  if (facts.serves === null) return 'it is not known whether clients are served';
  if (!facts.serves) return 'clients are not served';
  const [unserved] = listWithEffect(facts, 'endpointsFail');
  if (unserved !== undefined)
    return `clients${unserved.isPartial ? ' of the endpoints' : ''} are not served, because DNS leads to no serving member`;
  return listWithEffect(facts, 'writesFail').length > 0
    ? 'clients can read, but their writes fail'
    : 'clients are served';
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

function describeFindings({ problems, warnings = [], alarms = [] }: VerdictFacts): string {
  const [first, ...others] = problems;
  const more = others.length === 0 ? '' : `, and ${countText(others.length, 'more problem')}`;
  if (first !== undefined) return `${getTitle(first.heading)}${more}`;
  const firing = alarms.map(({ id }) => id).join(', ');
  const found =
    alarms.length === 0 ? 'No problems' : `${alarms.length === 1 ? 'An alarm fires' : 'Alarms fire'}: ${firing}`;
  const [warning, ...further] = warnings;
  if (warning === undefined) return found;
  return `${found}. Warning: ${getTitle(warning.code)}${further.length === 0 ? '' : `, and ${further.length} more`}`;
}
