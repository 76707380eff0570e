/** Reports a log of etcd that nears or exceeds the memory of the instances (#model/process/logBound.ts). Pure. */

import { formatMebibytes, mebibyte } from '#model/data/volumeSpace.ts';
import type { Problem } from '#model/reports/problems.ts';
import { ownProgram, toRun } from '#model/reports/wayOut.ts';
import type { RecoveryVerdict } from '#model/rules/assessment.ts';
import type { Description } from '../../../../agent/protocol.ts';
import { type StatusFacts, toWarning, type Warning } from '../facts.ts';

/** Two files. A smaller log fits into any instance. */
const leastLogBytes = 120 * mebibyte;
/** The most that a bounded log takes. */
const boundedShare = 1 / 4;
/** From here on, enough is left to restart the members one at a time, each of which loads the log once more. */
const warnedShare = 1 / 8;
/** With its garbage, etcd needs up to this much for each byte that it loads (functionMemory.ts has the measurement). */
const memoryPerLogByte = 3.4;

/** Returns whether etcd has run out of memory and not answered since, and its log alone explains that. */
function cannotLoadLog({ log, recentCrashes, member, phase, answersReads }: Description): boolean {
  const crash = recentCrashes?.etcd?.last;
  const isDown = member === null || (phase === 'crashLooping' && !answersReads);
  if (log === undefined || !crash?.isOfMemory || !isDown) return false;
  return log.toLoadBytes >= Math.max(leastLogBytes, (crash.residentBytes ?? log.memoryBytes) / memoryPerLogByte);
}

export function ofLargeLogs(descriptions: readonly Description[], recovery: RecoveryVerdict): readonly Problem[] {
  const members = descriptions.filter(({ holdsData }) => holdsData);
  const crashing = members.filter(cannotLoadLog);
  if (crashing.length === 0) return [];
  const size = formatMebibytes(Math.max(...crashing.map(({ log }) => log?.toLoadBytes ?? 0)));
  const ids = crashing.map(({ instanceId }) => instanceId).join(', ');
  const bound = crashing.every(({ log }) => log?.isBounded) ? '' : 'set "boundLog": true and deploy, ';
  const wayOut = recovery === 'needless' ? 'then terminate one such instance at a time' : 'and terminate no instance';
  const text = `etcd runs out of memory on ${ids}, because each start loads ${size} of its Raft log. The data is not damaged. Stop the client that writes large values, ${bound}${wayOut}`;
  return [{ text, heading: 'log-too-large' }];
}

export function warnOfLargeLog({ group }: StatusFacts): readonly Warning[] {
  const agents = group.instances.flatMap(({ agent }) => agent ?? []);
  if (agents.some(cannotLoadLog)) return [];
  const [largest] = agents
    .flatMap(({ instanceId, log }) => (log === undefined ? [] : [{ instanceId, ...log }]))
    .filter(
      ({ keptBytes, memoryBytes, isBounded }) => keptBytes >= memoryBytes * (isBounded ? boundedShare : warnedShare),
    )
    .sort((a, b) => b.keptBytes - a.keptBytes);
  if (largest === undefined) return [];
  const { instanceId, keptBytes, memoryBytes, isBounded } = largest;
  const advice = isBounded
    ? 'Stop or slow that client'
    : 'If it grows further, all members run out of memory at once, and cannot start again. Recommended: set "boundLog": true, which restarts the members one at a time';
  const text = `clients write large values, so etcd's Raft log takes about ${formatMebibytes(keptBytes)} of the ${formatMebibytes(memoryBytes)} of memory on ${instanceId}. ${advice}`;
  const ways = [toRun('see which client writes them', ownProgram, 'top')];
  return [toWarning('log-too-large', { text, member: instanceId, ways })];
}
