/** Formats a rehearsal for the terminal. Pure. */

import { moveLeaderFrom } from '#model/rules/successors.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { directionWords, findDirection } from '../../../tasks/upgrade/decide/direction.ts';
import { outcomeText } from '../../cli/shared/form.ts';
import { durationText, table } from '../../cli/shared/text.ts';
import type { Summary } from './summary.ts';

export interface Findings {
  readonly headline: string;
  readonly figures: readonly string[];
}

/** A person finds the headline in the last line, like the result of every command. A script finds it in the first. */
export function findingsText({ headline, figures }: Findings, reportFile: string, isForPerson: boolean): string {
  const report = `Report: ${reportFile}`;
  if (isForPerson) return outcomeText({ details: [...figures, '', report], result: headline });
  return `\n${[headline, ...figures, report].join('\n')}\n`;
}

export function upgradeFindings(summary: Summary): Findings {
  const { hops, whole, cut, lost, acknowledged } = summary;
  const ms = (value: number) => `${Math.round(value)} ms`;
  const failedOutside = hops.reduce((left, { failed }) => left - failed, whole.failed);
  const figures = [
    `${whole.failed} of ${whole.offered} writes failed, longest gap ${ms(whole.longestGapMs)}, ${lost ?? 'an unknown number'} of ${acknowledged} acknowledged writes lost`,
    ...(cut === 0
      ? []
      : [`${cut} of the failed writes were in flight on a terminated connection, and may have been committed`]),
    ...table([
      ['Hop', 'failed', 'longest gap', 'time'],
      ...hops.map(({ hop, failed, longestGapMs, fromMs, untilMs }) => [
        `${hop.from} to ${hop.to}`,
        String(failed),
        ms(longestGapMs),
        durationText(untilMs - fromMs),
      ]),
      ...(failedOutside === 0 ? [] : [['outside the hops', String(failedOutside), '', '']]),
    ]),
    ...explainFailedWrites(summary),
  ];
  return { headline: headlineOf(summary), figures };
}

/** Returns why etcd cannot avoid failed writes in the hops that had some; nothing if it can. */
export function explainFailedWrites({ members, hops, downMs }: Summary): readonly string[] {
  const failing = hops.filter(({ failed }) => failed > 0);
  if (members === 1 && downMs !== null && failing.length > 0)
    return ['Failed writes are expected with one member: no other member serves while it restarts.'];
  if (failing.every(({ hop }) => compareVersions(hop.from, moveLeaderFrom) >= 0)) return [];
  return [
    'Some failed writes are expected in hops from etcd before 3.3, which has no call to transfer leadership.',
    'When the leader stops, writes can fail until another member leads. This client does not retry them.',
  ];
}

export function headlineOf({ succeeded, from, to, members, tookMs, problem }: Summary): string {
  const way = `${members} member${members === 1 ? '' : 's'} from ${from} to ${to}`;
  const direction = findDirection({ from, to });
  return succeeded
    ? `${directionWords[direction].done} ${way} in ${durationText(tookMs)}`
    : `The ${direction} failed: ${way}, after ${durationText(tookMs)}: ${problem}`;
}
