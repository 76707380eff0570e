/** A sentence for an operator, with the ways out as data. Pure. */
import { formatWays, type WayOut } from './wayOut.ts';

export interface Finding {
  /** What happened, and to which resource. It names no state machine to start, and no field to set. */
  readonly text: string;
  /** The instance id of the member that it concerns. */
  readonly member?: string | undefined;
  /** The best first. */
  readonly ways?: readonly WayOut[] | undefined;
}

/** A finding without a way out is only its sentence. */
export type Wording = string | Finding;

export const toFinding = (wording: Wording): Finding => (typeof wording === 'string' ? { text: wording } : wording);

/** Returns one finding for several, such as all reasons of a refusal. Its text begins with `lead`. */
export function joinFindings(wordings: readonly Wording[], lead = ''): Finding {
  const findings = wordings.map(toFinding);
  const all = findings.flatMap(({ ways = [] }) => ways);
  const ways = [...new Map(all.map((way) => [JSON.stringify(way), way])).values()];
  return {
    text: `${lead}${findings.map(({ text }) => text).join('; ')}`,
    member: findings.find(({ member }) => member)?.member,
    ways,
  };
}

/** Returns the text for the console or a log, where a way out is a machine with its input. */
export function formatFinding(wording: Wording): string {
  const { text, ways = [] } = toFinding(wording);
  return ways.length === 0 ? text : `${text}. ${formatWays(ways)}`;
}
