import type { Heading } from './codes.ts';
import type { Finding } from './findings.ts';
import type { ReasonCode } from './reasons.ts';
import { measureJsonBytes, shortenText } from './shortTexts.ts';

/** A problem that an operator has to solve, in the format of the agents, `status` and the page. */
export interface Problem extends Finding {
  /** Its code in codes.ts. Agents of 2.0 send only this field, `text` and `code`. */
  readonly heading: Heading;
  /** Distinguishes problems with the same heading, where a program depends on that. */
  readonly code?: ReasonCode;
  /** When it has begun, or will begin, ISO 8601. */
  readonly since?: string;
  /** The status merges the problems of several members, unless this, their heading or their code differs. */
  readonly cause?: string | undefined;
  /** Whether some clients may be spared the effect of its code. */
  readonly isPartial?: boolean;
}

/** Run Command cuts a reply after 24,000 characters, and tasks and commands then cannot read any of it. */
const mostProblemBytes = 9_000;
const mostOfOneKind = 3;
const mostCauseBytes = 100;

/** Returns the problems so that they fit into an agent's reply. Each heading and code stays, since programs read them. */
export function limitProblems(problems: readonly Problem[]): readonly Problem[] {
  if (measureJsonBytes(problems) <= mostProblemBytes) return problems;
  const kinds = Map.groupBy(problems, ({ heading, code }) => `${heading} ${code}`);
  const kept = [...kinds.values()].flatMap(summarizeKind).map(shortenCause);
  const textBytes = mostProblemBytes - measureJsonBytes(kept.map((problem) => ({ ...problem, text: '' })));
  return kept.map((problem) => ({ ...problem, text: shortenText(problem.text, textBytes / kept.length) }));
}

function summarizeKind(problems: readonly Problem[]): readonly Problem[] {
  const firstOmitted = problems[mostOfOneKind];
  if (firstOmitted === undefined) return problems;
  const text = `further problems of this kind are not listed: ${problems.length - mostOfOneKind}`;
  return [...problems.slice(0, mostOfOneKind), { ...firstOmitted, text }];
}

function shortenCause(problem: Problem): Problem {
  return problem.cause === undefined ? problem : { ...problem, cause: shortenText(problem.cause, mostCauseBytes) };
}
